#include "sim/linux/tracing/thread_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "sim/linux/call_table.h"

namespace pawl::sim::external {
namespace {

constexpr int kIdsPerProgram = 1'000;
/// Looking at so few threads costs less than keeping track of their waits.
constexpr std::size_t kAlertThreadsMin = 24;
constexpr std::uint64_t kTurnsUntilIdle = 64;

}  // namespace

void Thread::rouse() {
  if (dormant_in != nullptr) dormant_in->rouse(*this);
}

void Thread::answer(std::int64_t result) {
  PAWL_CHECK(is_at_call);
  rouse();
  set_result(transferred > 0 ? static_cast<std::int64_t>(std::exchange(transferred, 0)) : result);
  wait = Wait::None;
}

void Thread::note_gap(std::string what) const {
  Gap gap{group->program, std::move(what)};
  std::erase(*group->gaps, gap);
  group->gaps->push_back(std::move(gap));
}

void Thread::decline(int error, std::string what) {
  note_gap(std::move(what));
  answer(-error);
}

void Thread::refuse(std::string_view reason) const {
  throw CannotSimulate(
      fmt::format("unsupported system call {} in {}: {}", system_call_name(call()), group->program, reason));
}

int shown_parent_of(const Group& process) {
  return process.container != nullptr && process.parent_id == ThreadTable::kOutsideId ? 0 : process.parent_id;
}

ThreadTable::ThreadTable(pid_t first_process, std::uint32_t number, bool is_init)
    : next_id_(kOutsideId + 1 + static_cast<int>(number % 1'000'000) * kIdsPerProgram) {
  Thread& thread = add_process(first_process, kOutsideId);
  Group& first = *thread.group;
  if (is_init) renumber(thread, first.id = kInitId);
  first.job_id = first.session_id = first.id;
}

Thread* ThreadTable::find(int id) {
  for (const Group& group : groups_)
    if (const auto found = group.threads.find(id); found != group.threads.end()) return found->second;
  return nullptr;
}

std::vector<Group*> ThreadTable::processes() {
  std::vector<Group*> all;
  for (std::list<Group>* list : {&groups_, &zombies_})
    for (Group& group : *list) all.push_back(&group);
  return all;
}

Group* ThreadTable::find_process(int id) {
  for (std::list<Group>* list : {&groups_, &zombies_})
    if (const auto found = std::ranges::find(*list, id, &Group::id); found != list->end()) return &*found;
  return nullptr;
}

Group* ThreadTable::process_for(const Thread& caller, int id) {
  const Thread* const thread = id == 0 ? &caller : find(id);
  return thread != nullptr ? thread->group : find_process(id);
}

bool ThreadTable::is_orphaned(int job_id) {
  return std::ranges::none_of(groups_, [&](const Group& member) {
    const Group* const parent = member.job_id == job_id ? find_process(member.parent_id) : nullptr;
    return parent != nullptr && parent->job_id != job_id && parent->session_id == member.session_id;
  });
}

Thread& ThreadTable::add_thread(pid_t tid, Group& group) {
  Thread& thread = threads_.emplace_back();
  thread.tid = tid;
  thread.id = next_id_++;
  thread.group = &group;
  group.threads.emplace(thread.id, &thread);
  thread.turn = ++last_turn_;
  alert_.emplace(thread.turn, std::prev(threads_.end()));
  return thread;
}

void ThreadTable::move_to_end(Thread& thread) {
  auto node = alert_.extract(thread.turn);
  threads_.splice(threads_.end(), threads_, node.mapped());
  node.key() = thread.turn = ++last_turn_;
  alert_.insert(alert_.end(), std::move(node));
}

std::vector<Thread*> ThreadTable::take_idle() {
  if (alert_.size() <= kAlertThreadsMin || last_turn_ < idle_until_turn_ + kTurnsUntilIdle) return {};
  std::vector<Thread*> idle;
  for (Thread& thread : alert())
    if (thread.turn <= idle_until_turn_) idle.push_back(&thread);
  idle_until_turn_ = last_turn_;
  return idle;
}

void ThreadTable::make_dormant(Thread& thread, std::span<const pollfd> copies) {
  if (!dormant_.add(thread, copies)) return;
  not_alert_.insert(alert_.extract(thread.turn));
  thread.dormant_in = this;
}

void ThreadTable::rouse(Thread& thread) {
  dormant_.remove(thread);
  alert_.insert(not_alert_.extract(thread.turn));
  thread.dormant_in = nullptr;
}

void ThreadTable::rouse_all() {
  while (!not_alert_.empty()) rouse(*not_alert_.begin()->second);
}

void ThreadTable::erase(Thread& thread) {
  thread.rouse();
  thread.group->threads.erase(thread.id);
  threads_.erase(alert_.extract(thread.turn).mapped());
}

void ThreadTable::renumber(Thread& only_thread, int id) {
  only_thread.id = id;
  only_thread.group->threads = {{id, &only_thread}};
}

Thread& ThreadTable::add_process(pid_t pid, int parent_id) {
  return add_thread(
      pid, groups_.emplace_back(Group{
               .pid = pid, .id = next_id_, .parent_id = parent_id, .creator_id = parent_id, .gaps = &gaps_}));
}

void ThreadTable::remove_thread(Thread& thread) {
  PAWL_CHECK(thread.id != thread.group->id);
  erase(thread);
}

void ThreadTable::leave_alone(Thread& thread) {
  Group& group = *thread.group;
  group.threads.erase(thread.id);
  while (!group.threads.empty()) erase(*group.threads.begin()->second);
  renumber(thread, group.id);
}

void ThreadTable::end_process(Group& group) {
  while (!group.threads.empty()) erase(*group.threads.begin()->second);
  const auto place = std::ranges::find(groups_, group.id, &Group::id);
  PAWL_CHECK(place != groups_.end());
  zombies_.splice(zombies_.end(), groups_, place);
  group.has_ended = true;
  group.copies = DescriptorCopies(0);
  group.stat_file = FileDescriptor();
}

void ThreadTable::remove_zombie(const Group& group) {
  const std::size_t removed = std::erase_if(zombies_, [&](const Group& each) { return &each == &group; });
  PAWL_CHECK(removed == 1);
}

void ThreadTable::note_signal(const Group& group) {
  for (const auto& [id, thread] : group.threads) {
    thread->rouse();
    thread->may_have_signal = true;
    thread->has_pending_signal.reset();
  }
  note_io();
}

void ThreadTable::check_invariants() const {
  std::size_t main_threads = 0;
  PAWL_CHECK(alert_.size() + not_alert_.size() == threads_.size());
  for (const Thread& thread : alert()) {
    PAWL_CHECK(thread.id == kInitId || (thread.id > kOutsideId && thread.id < next_id_));
    PAWL_CHECK((thread.id == thread.group->id) == (thread.tid == thread.group->pid));
    if (thread.id == thread.group->id) ++main_threads;
    if (thread.wait == Wait::Vfork) PAWL_CHECK(thread.new_child_id.has_value());
    if (thread.wait != Wait::None && thread.wait != Wait::Vfork && thread.wait != Wait::Pause &&
        thread.wait != Wait::Spin)
      PAWL_CHECK(thread.is_at_call);
    if (thread.wait == Wait::Io) PAWL_CHECK(thread.waiter != nullptr);
    if (thread.wait == Wait::Stall) PAWL_CHECK(thread.is_call_deferred);
    if (thread.wait == Wait::Exit) PAWL_CHECK(thread.id == thread.group->id);
    if (thread.transferred > 0) PAWL_CHECK(thread.wait == Wait::Io);
  }
  PAWL_CHECK(main_threads == groups_.size() || !not_alert_.empty());
}

}  // namespace pawl::sim::external
