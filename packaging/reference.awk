# Prints a public header as a reference: its comments as text, its declarations as code.
#
#     awk -f reference.awk -v to=man|markdown include/krc.h

function escaped(text) {
    if (to == "markdown") return text
    gsub(/\\/, "\\e", text)
    gsub(/-/, "\\-", text)
    return text ~ /^[.']/ ? "\\&" text : text
}

# Text, code or neither, with what begins and ends it.
function become(kind, language) {
    if (kind == now) return
    if (now == "code") print to == "man" ? ".fi\n.RE" : "```"
    if (kind == "code") print to == "man" ? ".PP\n.RS\n.nf" : "\n```" (language == "" ? "c" : language)
    if (kind == "text") print to == "man" ? ".PP" : ""
    now = kind
}

# A line of a comment, without its frame; those that are indented stay as they are, up to a blank line or
# one that is not.
function put_text(line) {
    if (line ~ /^ *$/) { become(""); is_list = 0; return }
    if (line ~ /^ +- /) is_list = 1
    if (line ~ /^  / && !is_list) {
        if (now != "code") { match(line, /^ +/); indent = RLENGTH }
        become("code", line ~ /\(.*[;{]$/ ? "c" : "text")
        match(line, /^ */)
        print escaped(substr(line, (RLENGTH < indent ? RLENGTH : indent) + 1))
        return
    }
    become("text")
    if (to == "man" && sub(/^ +- /, "", line)) print ".IP \\(bu 2"
    print escaped(to == "man" ? substr(line, match(line, /[^ ]/)) : line)
}

function put_section(title) {
    become("")
    print to == "man" ? ".SH " toupper(title) : "\n## " title
}

# The second line has the name of the file, and what it is for.
NR == 2 {
    name = "lib" $2; sub(/\.h$/, "", name)
    purpose = $0; sub(/^.* - /, "", purpose); sub(/\.$/, "", purpose)
    if (to == "man")
        print ".TH \"" toupper(name) "\" 3 \"\" \"\" \"Library Functions\"\n.SH NAME\n" escaped(name) " \\- " \
              purpose "\n.SH SYNOPSIS\n.nf\n#include <" escaped($2) ">\n\ncc program.c " \
              "$(pkg\\-config \\-\\-cflags \\-\\-libs krc)\n.fi\n.SH DESCRIPTION"
    else
        print "# Reference of " $2 "\n\n<!-- Printed from include/" $2 " by `make docs`; not to be edited. -->"
    next
}

/^\/\* ---- / { # a section
    sub(/^\/\* ---- /, ""); sub(/ -+ \*\/$/, "")
    put_section($0)
    begun = 1
    next
}
/^#ifdef __cplusplus/ && begun { become(""); exit }
/^\/\*/ { in_comment = 1; sub(/^\/\* ?/, "") }
in_comment {
    ends = sub(/ *\*\/$/, "")
    if (NR > 1 && !(ends && $0 == "")) { sub(/^ \* ?/, ""); put_text($0) }
    if (ends) { in_comment = 0; become("") }
    next
}
!begun { next }
/^$/ { become(""); next }
{
    become("code")
    gsub(/KRC_(API|ANONYMOUS) /, ""); gsub(/ KRC_MUST_USE/, "")
    print escaped($0)
}
END { become("") }
