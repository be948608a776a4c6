/*
 * Prints docs/reference/findings.md from the table of findings.
 */
#include <krc-bindings.h>
#include <stdio.h>

static const char *const introduction[] = {
    "# Findings\n\n"
    "<!-- Generated from base/findings/table.h by `make docs`; do not edit. -->\n\n"
    "A finding is something that krc has noticed. It has a stable name, a severity, a message and "
    "a place.\n"
    "The worst finding decides the exit status, and `krc help FINDING` prints its cause and how to "
    "fix it.\n\n"
    "| severity | meaning | exit status |\n|---|---|---|\n"
    "| `note` | the result is what was asked for; `-q` hides it | 0 |\n"
    "| `warning` | the result may not be what you expect; `-q` hides only `offsets-purged` | 0 |\n"
    "| `unproven` | krc cannot tell | 0, or 3 with `--strict` (property `strict`) |\n"
    "| `incomplete` | there is evidence that something is missing or wrong | 3 |\n"
    "| `failed` | the job was not done | 1 |\n\n",
    "On a terminal, krc prints the first five findings of a kind, counts the others, and ends with "
    "the verdict.\n"
    "A pipe or a file gets a line for each. The text report of `krc verify` says `fault:` for what "
    "has failed, `missing:` for\n"
    "what is incomplete, and `note:` for all others, even with `-q`.\n\n"
    "## In scripts\n\n"
    "`krc verify -J` prints one finding per line on standard output. In every command, "
    "`--log-format json` adds the same\n"
    "fields to the lines on standard error. `topic`, `partition`, `from`, `to`, `file` and `group` "
    "appear where they apply.\n"
    "`to` is the first offset that is not affected. Test `finding`, because the wording of "
    "`message` may change.\n\n"
    "```json\n"
    "{\"finding\":\"file-missing\",\"severity\":\"incomplete\",\"message\":\"...\",\"topic\":"
    "\"orders\",\"partition\":0,\"from\":3,\"to\":4,\"file\":\"...\"}\n"
    "```\n\n",
    "## In programs\n\n"
    "C has [a list of findings](krc/findings.md). In Python, consumers, `Admin` and the "
    "functions for archives take one as `findings`:\n\n"
    "```python\n"
    "findings = krc.Findings()\n"
    "krc.replay({\"log.dirs\": \"/var/lib/kafka\"}, \"orders\", to=\"archive\", "
    "findings=findings)\n"
    "for finding in findings:\n"
    "    print(finding.name, finding.message)\n"
    "sys.exit(findings.verdict())\n"
    "```\n",
};

int main(void)
{
    static const char *const titles[] = {"Notes", "Warnings", "Unproven", "Incomplete", "Failed"};
    const struct krc_finding_kind *kind;
    for (size_t i = 0; i < sizeof introduction / sizeof *introduction; i++)
        fputs(introduction[i], stdout);
    for (size_t i = 0; (kind = krc_finding_kind_at(i)) != NULL; i++) {
        if (i == 0 || krc_finding_kind_at(i - 1)->severity != kind->severity)
            printf("\n## %s\n\n| finding | cause | what to do |\n|---|---|---|\n",
                   titles[kind->severity]);
        printf("| `%s` | %s | %s |\n", kind->name, kind->cause, kind->cure);
    }
    return 0;
}
