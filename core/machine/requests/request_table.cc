#include "core/machine/requests/request_table.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/marks.h"
#include "core/machine/store/messages.h"

namespace pawl::machine {
namespace {

/// What a record's answer takes beside it.
struct Size {
  std::uint64_t places = 0;
  std::uint64_t name_bytes = 0;
};

Size operator+(const Size& a, const Size& b) { return {a.places + b.places, a.name_bytes + b.name_bytes}; }

std::uint64_t name_bytes_of(const Created& answer) { return answer.sequence.name.size(); }
std::uint64_t name_bytes_of(const Found& answer) { return answer.sequence.name.size(); }
std::uint64_t name_bytes_of(const Locked& answer) {
  const Lock& lock = answer.lock;
  return lock.name.size() + lock.owner.size() + (lock.session ? lock.session->lock.size() : 0);
}
/// A plain write counts like a result without a name.
std::uint64_t name_bytes_of(const StoreResult& answer) {
  constexpr std::size_t kNumbersBytes = 36;
  return std::max(encoded_size(*answer.result), kNumbersBytes) - kNumbersBytes;
}
std::uint64_t name_bytes_of(const auto&) { return 0; }

Size size_of(const Outcome& outcome) {
  if (!outcome) return {.places = 2};
  const auto* transacted = std::get_if<Transacted>(&*outcome);
  if (transacted == nullptr)
    return std::visit([](const auto& it) { return Size{.places = 2, .name_bytes = name_bytes_of(it)}; },
                      *outcome);
  Size size{.places = 1};
  for (const StepAnswer& step : transacted->answers)
    size =
        size +
        std::visit([](const auto& it) { return Size{.places = 2, .name_bytes = name_bytes_of(it)}; }, step);
  return size;
}

}  // namespace

std::uint64_t RequestTable::places_of(const Outcome& answer) {
  const Reserved* numbers = answer ? std::get_if<Reserved>(&*answer) : nullptr;
  if (numbers != nullptr && PackedAnswer::of(*numbers)) return 1;
  const Size size = size_of(answer);
  return 1 + size.places + size.name_bytes / 100;
}

std::uint64_t RequestTable::bytes_of(const Outcome& answer) {
  constexpr std::uint64_t kEach = 16;
  if (!answer) return kEach + answer.error().detail.size();
  const auto* transacted = std::get_if<Transacted>(&*answer);
  return kEach * (transacted == nullptr ? 1 : transacted->answers.size()) + size_of(answer).name_bytes;
}

RequestTable::Record RequestTable::record_of(const RememberedRequest& row) {
  const std::optional<PackedAnswer> packed = PackedAnswer::of(row.answer);
  PAWL_SOMETIMES("machine.reply-of-a-write-is-packed",
                 packed && !std::holds_alternative<Reserved>(*row.answer));
  return {
      row.order, row.fingerprint, row.at,
      packed ? *packed : PackedAnswer::in_box(others_.insert(std::make_shared<const Outcome>(row.answer)))};
}

Outcome RequestTable::answer_of(const Record& record) const {
  const auto box = record.answer.box();
  return box ? *others_[*box] : record.answer.unpack();
}

RememberedRequest RequestTable::row_of(const RequestKey& key, const Record& record) const {
  return {.order = record.order,
          .key = key,
          .fingerprint = record.fingerprint,
          .at = record.at,
          .answer = answer_of(record)};
}

/// The order of roots by their first ones, after the first one of this root has changed.
void RequestTable::note_first(std::uint64_t root, const Record* before) {
  if (root == kPortRoot) return;
  const Record* now = first_timed(root);
  if (before != nullptr) firsts_.erase({before->at, root});
  if (now != nullptr) firsts_.emplace(now->at, root);
}

bool RequestTable::insert(const Timed& timed) {
  const std::uint64_t root = counted_root(timed.key, timed.record.fingerprint);
  SortedQueue<Timed>& queue = timed_[root];
  const bool is_first = queue.empty() || timed.key < queue.front().key;
  const std::optional<Record> before =
      is_first && !queue.empty() ? std::optional(queue.front().record) : std::nullopt;
  if (!queue.insert(timed)) return false;
  if (is_first) note_first(root, before ? &*before : nullptr);
  ++timed_count_;
  return true;
}

bool RequestTable::add(const RememberedRequest& row) {
  const Record record = record_of(row);
  const auto* timed = std::get_if<TimedKey>(&row.key);
  const auto* free_form = std::get_if<FreeFormKey>(&row.key);
  const bool is_new = timed != nullptr ? insert({*timed, record}) : free_form_.insert({*free_form, record});
  if (!is_new) {
    drop_answer(record);
    return false;
  }
  (timed != nullptr ? timed_places_ : free_form_places_)
      .add(counted_root(row.key, row.fingerprint), places_of(row.answer));
  digest_ = digest_.plus(digest_of(row));
  newest_order_ = std::max(newest_order_, row.order);
  return true;
}

bool RequestTable::add(const RememberedNumbers& row) {
  const std::optional<PackedAnswer> packed = PackedAnswer::of(row.numbers);
  if (!packed) return add(row.whole());
  if (!insert({row.key, {row.order, row.fingerprint, row.at, *packed}})) return false;
  timed_places_.add(counted_root(row.key, row.fingerprint), 1);
  digest_ = digest_.plus(digest_of(row));
  newest_order_ = std::max(newest_order_, row.order);
  return true;
}

bool RequestTable::add(RequestTable&& part) {
  const auto keep_answer = [&](auto& it) {
    if (const auto box = it.record.answer.box())
      it.record.answer = PackedAnswer::in_box(others_.insert(std::move(part.others_[*box])));
  };
  for (auto& [root, theirs] : part.timed_) {
    if (part.others_.count() > 0) theirs.change_each(keep_answer);
    SortedQueue<Timed>& mine = timed_[root];
    const std::optional<Record> before = mine.empty() ? std::nullopt : std::optional(mine.front().record);
    // They mostly came in the order of their times, and then all but a few lie behind those that are here.
    for (; !mine.empty() && !theirs.empty() && theirs.front().key <= mine.back().key; theirs.pop_front())
      if (!mine.insert(theirs.front())) return false;
    mine.append(std::move(theirs));
    note_first(root, before ? &*before : nullptr);
  }
  timed_count_ += part.timed_count_;
  timed_places_.add(part.timed_places_);
  if (free_form_.empty() && part.others_.count() == 0) std::swap(free_form_, part.free_form_);
  for (; !part.free_form_.empty(); part.free_form_.pop_front()) {
    FreeForm it = part.free_form_.front();
    keep_answer(it);
    if (!free_form_.insert(it)) return false;
  }
  free_form_places_.add(part.free_form_places_);
  digest_ = digest_.plus(part.digest_);
  newest_order_ = std::max(newest_order_, part.newest_order_);
  return true;
}

void RequestTable::drop_answer(const Record& record) {
  if (const auto box = record.answer.box()) others_.erase(*box);
}

const RequestTable::Record* RequestTable::find(const RequestKey& key, std::uint64_t root) const {
  if (const auto* timed = std::get_if<TimedKey>(&key)) {
    for (const std::uint64_t each : {root, kUnknownRoot}) {
      const auto queue = timed_.find(each);
      const Timed* found = queue == timed_.end() ? nullptr : queue->second.find(*timed);
      if (found != nullptr) return &found->record;
    }
    return nullptr;
  }
  const FreeForm* found = free_form_.find(std::get<FreeFormKey>(key));
  return found == nullptr ? nullptr : &found->record;
}

const RequestTable::Record* RequestTable::first_timed(std::uint64_t root) const {
  const auto queue = timed_.find(root);
  return queue == timed_.end() || queue->second.empty() ? nullptr : &queue->second.front().record;
}

const RequestTable::Record* RequestTable::first_timed_until(WallTime latest) const {
  for (const auto& [at, root] : firsts_)
    if (const Timed& first = timed_.at(root).front(); first.key.time() <= latest) return &first.record;
  return nullptr;
}

const RequestTable::Record* RequestTable::first_free_form() const {
  return free_form_.empty() ? nullptr : &free_form_.front().record;
}

RememberedRequest RequestTable::take_first_timed(std::uint64_t root) {
  const auto queue = timed_.find(root);
  const Timed first = queue->second.front();
  queue->second.pop_front();
  note_first(root, &first.record);
  if (queue->second.empty()) timed_.erase(queue);
  --timed_count_;
  return take(first.key, first.record, timed_places_);
}

RememberedRequest RequestTable::take_first_free_form() {
  const FreeForm first = free_form_.front();
  free_form_.pop_front();
  return take(first.key, first.record, free_form_places_);
}

/// It is in no order any more.
RememberedRequest RequestTable::take(const RequestKey& key, const Record& record, Places& places) {
  RememberedRequest row = row_of(key, record);
  places.remove(counted_root(key, record.fingerprint), places_of(row.answer));
  digest_ = digest_.minus(digest_of(row));
  drop_answer(record);
  return row;
}

void RequestTable::append_rows(std::vector<Row>& rows) const {
  // Of millions of rows each is made once.
  struct Place {
    std::uint64_t order;
    const Timed* timed;
    const FreeForm* free_form;
  };
  std::vector<Place> places;
  places.reserve(count());
  for (const auto& [root, queue] : timed_)
    queue.for_each([&](const Timed& it) { places.push_back({it.record.order, &it, nullptr}); });
  for (std::size_t at = 0; at < free_form_.size(); ++at)
    places.push_back({free_form_[at].record.order, nullptr, &free_form_[at]});
  std::ranges::sort(places, {}, &Place::order);
  rows.reserve(rows.size() + places.size());
  for (const Place& place : places)
    rows.emplace_back(place.timed != nullptr ? row_of(place.timed->key, place.timed->record)
                                             : row_of(place.free_form->key, place.free_form->record));
}

}  // namespace pawl::machine
