#ifndef KRC_OUTPUT_ENCODERS_JSON_ENCODING_H
#define KRC_OUTPUT_ENCODERS_JSON_ENCODING_H

/* How JSON lines encode keys, values and headers. */
enum krc_json_encoding {
    KRC_JSON_TEXT,   /* strings; those that are not UTF-8 in base64, as "valueBase64" */
    KRC_JSON_BASE64, /* all in base64, under the plain names */
    KRC_JSON_VALUES, /* as TEXT, but a value that is valid JSON is embedded as "valueJson" */
};

#endif
