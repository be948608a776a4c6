// Runs in Chromium, for check.py.  It loads the site's own pages into a frame, and prints JSON.
const frame = document.querySelector("iframe");

function load(page) {
  return new Promise(resolve => {
    frame.onload = () => resolve(frame.contentWindow);
    frame.src = `${SITE}/${page}`;
  });
}

function search(window, query) {
  const results = window.eval("Search")._performSearch(...window.eval("Search")._parseQuery(query));
  return results.reverse().slice(0, 3).map(([page]) => page);
}

function clipped(window) {
  const boxes = [window.document.documentElement,
                 ...window.document.querySelectorAll("article pre, article .table-wrapper")];
  return boxes.filter(box => box.scrollWidth > box.clientWidth + 1)
              .map(box => box.innerText.trim().slice(0, 40));
}

async function main() {
  const report = {found: {}, clipped: []};
  const window = await load("search.html");
  for (const query of QUERIES)
    report.found[query] = search(window, query);
  for (const page of PAGES) {
    const window = await load(page);
    for (const width of WIDTHS) {
      frame.width = width;
      frame.getBoundingClientRect();  // applies the width
      report.clipped.push(...clipped(window).map(text => [page, width, text]));
    }
  }
  return report;
}

main().catch(error => ({error: String(error)})).then(report => {
  document.body.textContent = JSON.stringify(report);
});
