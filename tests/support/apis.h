/*
 * All APIs by their number, as a broker needs them.
 */
#ifndef KRC_TESTS_APIS_H
#define KRC_TESTS_APIS_H

#include "kafka/protocol/api.h"
#include "protocol/apis.h"

#define API_ROW(...) KRC_API_FIELDS(__VA_ARGS__),
static const struct krc_api krc_apis[KRC_API_COUNT] = {KRC_APIS(API_ROW)};
#undef API_ROW

#endif
