/*
 * Reads and writes IncrementalAlterConfigs requests and responses.
 */
#include "protocol/incremental_alter_configs.h"

/* Lower bounds of sizes on the wire, in any version. */
enum { CHANGE_MIN = 3, RESOURCE_MIN = 3, RESULT_MIN = 5 };

/*
 * The change of a property:
 *      string  name
 *      int8    operation
 *      string  value, nullable
 */
static void change(struct krc_wire *w, void *element)
{
    struct krc_config_change *m = element;
    krc_wire_string(w, &m->name);
    krc_wire_i8(w, &m->operation);
    krc_wire_nullable_string(w, &m->value);
    krc_wire_tags(w);
}

/*
 * A resource to change:
 *      int8      type
 *      string    name
 *      [change]  changes
 */
static void resource(struct krc_wire *w, void *element)
{
    struct krc_altered_resource *m = element;
    krc_wire_i8(w, &m->type);
    krc_wire_string(w, &m->name);
    krc_wire_array(w, &m->changes, &m->change_count, sizeof *m->changes, CHANGE_MIN, change);
    krc_wire_tags(w);
}

/*
 * IncrementalAlterConfigs request:
 *      [resource]  resources
 *      bool        validate only
 */
void krc_incremental_alter_configs_request(struct krc_wire *w, void *request)
{
    struct krc_incremental_alter_configs_request *m = request;
    krc_wire_array(w, &m->resources, &m->resource_count, sizeof *m->resources, RESOURCE_MIN,
                   resource);
    krc_wire_bool(w, &m->validate_only);
    krc_wire_tags(w);
}

/*
 * The result for a resource:
 *      int16   error code
 *      string  error message, nullable
 *      int8    type
 *      string  name
 */
static void result(struct krc_wire *w, void *element)
{
    struct krc_alter_result *m = element;
    krc_wire_error(w, &m->error_code);
    krc_wire_nullable_string(w, &m->error_message);
    krc_wire_i8(w, &m->type);
    krc_wire_string(w, &m->name);
    krc_wire_tags(w);
}

/*
 * IncrementalAlterConfigs response:
 *      int32     throttle time in ms
 *      [result]  results
 */
void krc_incremental_alter_configs_response(struct krc_wire *w, void *response)
{
    struct krc_incremental_alter_configs_response *m = response;
    krc_wire_throttle(w, 0, &m->throttle_time_ms);
    krc_wire_array(w, &m->results, &m->result_count, sizeof *m->results, RESULT_MIN, result);
    krc_wire_tags(w);
}
