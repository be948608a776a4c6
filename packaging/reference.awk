# Prints a public header as a man page.  It needs nothing but awk, because `make install` runs it.
# The manual's pages come from docs/generate/headers.py.
#
#     awk -f reference.awk include/krc.h

function escaped(text) {
    gsub(/\\/, "\\e", text)
    gsub(/-/, "\\-", text)
    return text ~ /^[.']/ ? "\\&" text : text
}

# Switches between "text", "code" and neither.
function become(kind) {
    if (kind == now) return
    if (now == "code") print ".fi"
    if (kind != "") print kind == "code" ? ".PP\n.nf" : ".PP"
    now = kind
}

# Prints a line of a comment.  An indented line stays as it is, unless it is part of a list.
function put_text(line) {
    if (line == "") { become(""); is_list = 0; return }
    if (sub(/^  - /, "", line)) { become("text"); print ".IP \\(bu 2"; is_list = 1 }
    if (is_list) sub(/^ +/, "", line)
    become(line ~ /^ / ? "code" : "text")
    print escaped(line)
}

# Prints the comment that was saved.  That of a declaration comes after it, and is indented.
function put_comment(    i) {
    become("")
    if (is_declared) print ".RS"
    for (i = 1; i <= count; i++) put_text(comment[i])
    put_text("")
    if (is_declared) print ".RE"
    count = is_declared = 0
}

# The second line has the name of the file, and what it is for.
NR == 2 {
    name = "lib" $2; sub(/\.h$/, "", name)
    purpose = $0; sub(/^.* - /, "", purpose); sub(/\.$/, "", purpose)
    print ".TH \"" toupper(name) "\" 3 \"\" \"\" \"Library Functions\"\n.SH NAME\n" escaped(name) " \\- " \
          purpose "\n.SH SYNOPSIS\n.nf\n#include <" escaped($2) ">\n\ncc program.c " \
          "$(pkg\\-config \\-\\-cflags \\-\\-libs krc)\n.fi\n.SH DESCRIPTION"
    next
}

/^\/\* ---- / { # a section
    sub(/^\/\* ---- /, ""); sub(/ -+ \*\/$/, "")
    print ".SH " toupper($0)
    begun = 1
    next
}
/^#ifdef __cplusplus/ && begun { exit }
/^\/\*/ { in_comment = 1; sub(/^\/\* ?/, "") }
in_comment {
    if (sub(/ *\*\/$/, "")) in_comment = 0
    sub(/^ \* ?/, "")
    comment[++count] = $0
    next
}
/^$/ && !(is_declared && in_body) { put_comment(); next }
begun {
    if (/[{\\]$/) in_body = 1
    if (/^}/) in_body = 0
    become("code")
    is_declared = 1
    gsub(/KRC_(API|ANONYMOUS) /, ""); gsub(/ KRC_MUST_USE/, "")
    print escaped($0)
}
