/*
 * Templates, and the style sheet of the report.
 */
#include "cmd/views/html.h"

#include <stdarg.h>
#include <string.h>

enum { TEXT_BYTES = 270 };

static void write_text(FILE *out, const char *text)
{
    char shown[TEXT_BYTES + 1];
    size_t len = krc_printable(shown, sizeof shown, text, strlen(text));
    for (const char *c = shown; *c != '\0'; c++)
        fprintf(out, strchr("<>&\"'", *c) != NULL ? "&#%d;" : "%c", *c);
    if (len > TEXT_BYTES)
        fputs("…", out);
}

static void write_digits(FILE *out, const char *digits)
{
    if (*digits == '-') {
        fputs("–", out);
        return;
    }
    for (size_t left = strlen(digits); left > 0; left--)
        fprintf(out, left > 1 && left % 3 == 1 ? "%c," : "%c", *digits++);
}

void html(FILE *out, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    for (char digits[48]; *format != '\0'; format++) {
        if (*format != '%' || *++format == '%') {
            fputc(*format, out);
        } else if (*format == 's') {
            write_text(out, va_arg(args, const char *));
        } else if (*format == 'g') {
            fprintf(out, "%.4g", va_arg(args, double));
        } else {
            format += strspn(format, ".0j");
            if (*format == 'd')
                snprintf(digits, sizeof digits, "%jd", va_arg(args, intmax_t));
            else
                snprintf(digits, sizeof digits, "%.0f", va_arg(args, double));
            write_digits(out, digits);
        }
    }
    va_end(args);
}

/* A class of a colour only sets --c, which bars, keys and labels use. */
static const char colours[] =
    ":root{color-scheme:light dark;--page:#f5f6f8;--card:#fff;--ink:#18202c;--soft:#5d6878;\n"
    " --line:#e4e7ec;--green:#12977e;--amber:#f0a92e;--violet:#8257e6;--red:#d92d43;\n"
    " --blue:#3b7de0;--grey:#c1c8d3}\n"
    "@media screen and (prefers-color-scheme:dark){:root{--page:#0e1218;--card:#171d26;\n"
    " --ink:#e7ebf1;--soft:#97a3b4;--line:#28313e;--green:#2bb89b;--amber:#f2b64e;\n"
    " --violet:#a98bfa;--red:#ff6b7a;--blue:#62a0f7;--grey:#495567}}\n"
    ".committed,.delivered{--c:var(--green)}.lag{--c:var(--amber)}\n"
    ".open,.skipped{--c:var(--violet)}.lost,.hanging,.doubtful{--c:var(--red)}\n"
    ".aborted{--c:var(--blue)}.stable,.compacted{--c:var(--grey)}.control{--c:var(--soft)}\n";

static const char layout[] =
    "*{box-sizing:border-box;margin:0;print-color-adjust:exact}\n"
    "body{max-width:1160px;margin:auto;padding:32px 24px;background:var(--page);\n"
    " color:var(--ink);font:14px/1.5 Inter,system-ui,sans-serif}\n"
    "h1{font-size:26px;line-height:1.3;letter-spacing:-.02em}h2{font-size:17px}\n"
    "h1,li,th,.lane{overflow-wrap:anywhere}header b{color:var(--green)}\n"
    "p,dt,small,thead,.axis{color:var(--soft)}small{display:block;font-size:12px}\n"
    "section,dl div{background:var(--card);border:1px solid var(--line);border-radius:12px;\n"
    " padding:16px 20px}section{margin-top:14px}#notes{border-color:var(--amber)}\n"
    "dl div{flex:1 150px}dl{display:flex;flex-wrap:wrap;gap:14px;\n"
    " margin-top:20px}dd{font-size:28px;font-weight:650;line-height:1.25}\n"
    "dd small{font-weight:400}.key{white-space:nowrap;margin-right:12px;font-size:13px}\n"
    ".key:before{content:'';display:inline-block;width:9px;height:9px;margin-right:6px;\n"
    " border-radius:3px;background:var(--c)}.keys,.more{margin:8px 0}\n"
    "table{width:100%;border-collapse:collapse;margin-top:8px}\n"
    "td,th{padding:6px 0 6px 16px;text-align:right;font-weight:400}\n"
    "td{white-space:nowrap;font-variant-numeric:tabular-nums}thead{font-size:12px}\n"
    "th{text-align:left;width:22%;padding-left:0}th b,.lane b{font-weight:600}\n"
    "th span{color:var(--soft)}tbody tr,.lane{border-top:1px solid var(--line)}\n"
    "td.wide{width:34%;text-align:left;white-space:normal;overflow-wrap:anywhere;\n"
    " font-variant-numeric:normal}td.zero{color:var(--soft)}\n"
    "section{overflow-x:auto}th,td.wide{min-width:140px}\n"
    ".bar{display:flex;gap:1px;height:12px;border-radius:4px;overflow:hidden}\n"
    ".bar:empty{border:1px dashed var(--grey)}i{background:var(--c);min-width:3px}\n"
    "i.open{background:repeating-linear-gradient(120deg,var(--c) 0 4px,#a98bfa66 4px 7px)}\n"
    "mark{color:inherit;padding:2px 9px;border-radius:10px;font-size:12px;white-space:nowrap;\n"
    " background:color-mix(in srgb,var(--c) 22%,transparent)}\n"
    ".lane{display:grid;grid-template-columns:22% 1fr;gap:2px 16px;align-items:center;\n"
    " padding:6px 0}.lane svg{height:44px}.lane .bar{justify-content:flex-end}\n"
    "svg{display:block;width:100%;height:160px}path{fill:var(--c)}\n"
    "line,polyline{stroke:var(--line);vector-effect:non-scaling-stroke}\n"
    "polyline{stroke:var(--green);stroke-width:1.5;fill:var(--green);fill-opacity:.16}\n"
    ".axis{display:flex;justify-content:space-between;font-size:12px}\n"
    ".times span{flex:2;text-align:center;white-space:nowrap}\n"
    ".times :first-child{flex:1;text-align:left}.times :last-child{flex:1;text-align:right}\n"
    ".chart{display:grid;grid-template-columns:auto 1fr;gap:6px 10px;margin-top:20px}\n"
    ".scale{flex-direction:column;text-align:right;margin:-9px 0}\n"
    "@media(max-width:860px){body{padding:20px 12px}section,dl div{padding:14px}\n"
    " h1{font-size:20px}thead,td.zero,.times span:nth-child(even){display:none}\n"
    " tr{display:flex;flex-wrap:wrap;gap:4px 12px;padding:10px 0}td,th{padding:0}\n"
    " th,td.wide{width:100%}td{font-size:12px}.lane{grid-template-columns:1fr}\n"
    " td[title]:before{content:attr(title) ' ';color:var(--soft)}}\n";

void html_begin(FILE *out, const char *title)
{
    html(out,
         "<!DOCTYPE html>\n<html lang='en'><head><meta charset='utf-8'/>\n"
         "<meta name='viewport' content='width=device-width,initial-scale=1'/>\n"
         "<meta http-equiv='Content-Security-Policy'"
         " content=\"default-src 'none'; style-src 'unsafe-inline'\"/>\n"
         "<title>krc report: %s</title>\n",
         title);
    fprintf(out, "<style>\n%s%s</style></head><body>\n", colours, layout);
}
