#include "core/wire/transactions.pb.h"
#include "real/clients/cpp/client.h"
#include "real/clients/cpp/internal/transport.h"

namespace pawl {
namespace {

ScriptValue script_value_of(const v1::ScriptValue& value) {
  switch (value.kind_case()) {
    case v1::ScriptValue::kInteger: return {value.integer()};
    case v1::ScriptValue::kText: return {value.text()};
    case v1::ScriptValue::kStatus: return {ScriptValue::Status{value.status()}};
    case v1::ScriptValue::kError: return {ScriptValue::Failure{value.error()}};
    case v1::ScriptValue::kBoolean: return {value.boolean()};
    case v1::ScriptValue::kNumber: return {value.number()};
    case v1::ScriptValue::KIND_NOT_SET: return {};
    case v1::ScriptValue::kList: break;
  }
  ScriptValue::List list;
  for (const v1::ScriptValue& item : value.list().values()) list.push_back(script_value_of(item));
  return {std::move(list)};
}

}  // namespace

ClientResult<ScriptValue> Client::run_script(const Script& script, const CallOptions& options) const {
  v1::RunScriptRequest request;
  request.set_source(script.source);
  request.set_space(script.space);
  request.set_ephemeral(script.ephemeral);
  for (const std::string& key : script.keys) request.add_keys(key);
  for (const std::string& argument : script.args) request.add_args(argument);
  client::RetryPolicy policy = transport_->policy(options);
  client::set_guard(options, request);
  policy.refusals_are_recorded = false;
  v1::RunScriptReply reply;
  policy.idempotency_key = options.idempotency_key ? *options.idempotency_key : transport_->new_key();
  const auto status = transport_->with_key(
      policy.idempotency_key, !options.idempotency_key, policy, [&](const std::string& key) {
        request.set_idempotency_key(key);
        return transport_->unary("/pawl.v1.Scripts/Run", request, reply, policy);
      });
  if (!status) return std::unexpected(status.error());
  return script_value_of(reply.value());
}

}  // namespace pawl
