// expect: unknown metric
//
// A misspelt name of a metric.

#include <understudy/status/metric_table.hpp>

const auto row = understudy::node_metric("understudy_votres");
