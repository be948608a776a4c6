/*
 * A response of S3 or STS.
 *
 * Rules: a text is never longer than its element; an explanation does not quote the secret.
 */
#include "kafka/security/aws/providers.h"
#include "kafka/security/aws/xml.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct krc_bytes xml = {data, size}, rest = xml, content;
    char code[64], reason[KRC_AWS_REASON_SIZE];
    if (size == 0)
        return 0;
    if (krc_xml_text(xml, "Code", code, sizeof code))
        must(krc_xml_next(&rest, "Code", &content) && strlen(code) <= content.len);
    krc_aws_explain(reason, xml, "secret");
    must(strstr(reason, "secret") == NULL || strstr(code, "secret") != NULL);
    return 0;
}
