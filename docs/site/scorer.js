// Ranks search results.  The numbers are Sphinx's, and only `score` is ours.
var Scorer = {
  objNameMatch: 11, objPartialMatch: 6, objPrio: {0: 15, 1: 5, 2: -5}, objPrioDefault: 0,
  title: 15, partialTitle: 7, term: 5, partialTerm: 2,

  // A heading that contains the whole query beats a page that contains its words.  Guides come
  // before the reference, and both before internals, examples and pages about tests.
  score: ([page, , , , score, , kind]) => {
    if (kind === "title") score *= 3;
    if (page.startsWith("docs/reference/")) return score;
    return /^docs\/(?!internals)|^index$/.test(page) ? score + 2 : score / 3;
  },
};
