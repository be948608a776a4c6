/*
 * Connects a configuration to a list of findings.  Notes reach the list through the configuration's
 * note callback.
 */
#include "consumer/config/findings.h"

#include <krc-bindings.h>

#include "consumer/config/config.h"

struct krc_findings krc_findings_for(const krc_config *config)
{
    return (struct krc_findings){.parent = config->findings, .is_strict = config->is_strict};
}

static void add_note(void *findings, const struct krc_event *note)
{
    krc_findings_add_event(findings, note);
}

void krc_config_set_findings(krc_config *config, krc_findings *findings)
{
    config->findings = findings;
    if (config->note == NULL || config->note == add_note)
        krc_config_set_note(config, findings != NULL ? add_note : NULL, findings);
}
