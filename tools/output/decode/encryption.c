/*
 * Reads the rules in a schema's description:
 *
 *   "ruleSet":{"domainRules":[{"type":"ENCRYPT","disabled":false,...}],"encodingRules":[...]}
 */
#include "output/decode/encryption.h"

static bool has_enabled_rule(const struct krc_json *description, const char *wanted)
{
    const struct krc_json *lists = krc_json_member(description, "ruleSet");
    if (!krc_json_is(lists, KRC_JSON_OBJECT))
        return false;
    for (const struct krc_json *list = lists->first; list != NULL; list = list->next)
        for (const struct krc_json *rule = krc_json_items(list); rule != NULL; rule = rule->next) {
            const char *type = krc_json_text_of(rule, "type");
            if (type != NULL && strcmp(type, wanted) == 0 &&
                !krc_json_is(krc_json_member(rule, "disabled"), KRC_JSON_TRUE))
                return true;
        }
    return false;
}

enum krc_encryption krc_encryption_of(const struct krc_json *description)
{
    if (has_enabled_rule(description, "ENCRYPT_PAYLOAD"))
        return KRC_ENCRYPTS_PAYLOAD;
    return has_enabled_rule(description, "ENCRYPT") ? KRC_ENCRYPTS_FIELDS : KRC_ENCRYPTS_NOTHING;
}
