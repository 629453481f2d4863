#include "real/edges/resp/keyspace_watch.h"

#include <utility>

namespace pawl::real::resp {

/// The data members belong to the loop's thread.
class KeyspaceWatch::Inbox final : public api::ReplySink, public std::enable_shared_from_this<Inbox> {
 public:
  Inbox(NodeSide& node, Responder& owner) : responder(&owner), node_(node) {}

  void write(api::StreamReplyPtr next, std::function<void()> done) override {
    node_.post([self = shared_from_this(), next = std::move(next), done = std::move(done)] {
      self->is_confirmed = true;
      self->reply = next;
      self->position = 0;
      self->written = done;
      self->responder == nullptr ? self->acknowledge() : self->responder->touch();
    });
  }

  void finish(std::optional<wire::ApiError> error) override {
    node_.post([self = shared_from_this(), error = std::move(error)] {
      self->end = error ? error->error : Error{ErrorCode::ShuttingDown, "the watch has ended"};
      if (self->responder != nullptr) self->responder->touch();
    });
  }

  void acknowledge() {
    reply.reset();
    if (written) std::exchange(written, nullptr)();
  }

  /// Null once nobody reads.
  Responder* responder;
  api::StreamReplyPtr reply;
  std::size_t position = 0;
  std::function<void()> written;
  bool is_confirmed = false;
  std::optional<Error> end;

 private:
  NodeSide& node_;
};

KeyspaceWatch::KeyspaceWatch(NodeSide& node, Responder& responder, Database database, std::string prefix)
    : database_(database),
      prefix_(std::move(prefix)),
      inbox_(std::make_shared<Inbox>(node, responder)),
      cancel_(
          node.watch(responder.access().login(), {.space = database.space(), .prefix = prefix_}, inbox_)) {}

KeyspaceWatch::~KeyspaceWatch() {
  inbox_->responder = nullptr;
  if (!inbox_->end) cancel_();
  inbox_->acknowledge();
}

bool KeyspaceWatch::is_confirmed() const { return inbox_->is_confirmed; }

const std::optional<Error>& KeyspaceWatch::end() const { return inbox_->end; }

const v1::Event* KeyspaceWatch::front() {
  if (inbox_->reply && inbox_->position < inbox_->reply->events().size())
    return &static_cast<const v1::Event&>(inbox_->reply->events()[inbox_->position]->message());
  inbox_->acknowledge();
  return nullptr;
}

void KeyspaceWatch::pop() { ++inbox_->position; }

}  // namespace pawl::real::resp
