#include "core/machine/store/version.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace pawl::store {
namespace {

bool is_large_value(const Bytes& value) { return value.size() > kSmallValueBytesMax; }

}  // namespace

// Not constinit, because g++ 12 refuses the temporaries of the members' initializers.
const Version::Extras Version::kNoExtras{};

// The row writer's thread shares versions, so these count as std::shared_ptr does.
void add_reference(const Version* version) noexcept {
  __atomic_add_fetch(&version->references_, 1, __ATOMIC_RELAXED);
}

void drop_reference(const Version* version) noexcept {
  if (__atomic_sub_fetch(&version->references_, 1, __ATOMIC_ACQ_REL) != 0) return;
  if (version->has_extras_) version->extras().~Extras();
  version->~Version();
  ::operator delete(const_cast<Version*>(version));
}

NewVersion Version::allocate(std::string_view key, std::string_view small_value, bool has_extras) {
  static_assert(sizeof(Version) % alignof(Extras) == 0);
  PAWL_CHECK(key.size() <= kVersionKeyBytesMax && small_value.size() <= kSmallValueBytesMax);
  const std::size_t header = sizeof(Version) + (has_extras ? sizeof(Extras) : 0);
  char* const block = static_cast<char*>(::operator new(header + key.size() + small_value.size()));
  NewVersion version(new (block) Version);
  if (has_extras) new (block + sizeof(Version)) Extras;
  version->has_extras_ = has_extras;
  version->key_size_ = static_cast<std::uint16_t>(key.size());
  version->small_size_ = static_cast<std::uint16_t>(small_value.size());
  std::ranges::copy(small_value, std::ranges::copy(key, block + header).out);
  return version;
}

Version::Extras& Version::extras_to_change() const {
  PAWL_CHECK(has_extras_);
  return const_cast<Extras&>(extras());
}

void Version::set_extras(const Bytes& value, const Lifetime& lifetime) {
  Extras& it = extras_to_change();
  it.expires = lifetime.expires;
  if (lifetime.session) it.session = std::make_unique<const machine::Guard>(*lifetime.session);
  if (is_large_value(value)) it.large_value = std::make_shared<LargeValue>(value);
}

NewVersion Version::make(std::string_view key, std::string_view value, const Lifetime& lifetime) {
  if (value.size() > kSmallValueBytesMax) return make(key, Bytes(value), lifetime);
  NewVersion version = allocate(key, value, !lifetime.is_permanent());
  if (version->has_extras_) version->set_extras({}, lifetime);
  return version;
}

NewVersion Version::make(std::string_view key, const Bytes& value, const Lifetime& lifetime) {
  if (!is_large_value(value)) return make(key, value.view(), lifetime);
  NewVersion version = allocate(key, {}, true);
  version->set_extras(value, lifetime);
  return version;
}

NewVersion Version::make(const VersionFields& fields) {
  const bool is_large = is_large_value(fields.value);
  const bool has_extras = is_large || !fields.lifetime.is_permanent() || fields.borrowed_size != 0 ||
                          !fields.patch.bytes.empty() || fields.moved_revision != 0;
  NewVersion version = allocate(fields.key, is_large ? "" : fields.value.view(), has_extras);
  version->position = fields.position;
  version->timestamp = fields.timestamp;
  version->create_revision = fields.create_revision;
  version->count = fields.count;
  version->is_expiry = fields.is_expiry;
  if (!has_extras) return version;
  version->set_extras(fields.value, fields.lifetime);
  Extras& extras = version->extras_to_change();
  extras.borrowed_size = fields.borrowed_size;
  extras.patch = fields.patch;
  extras.moved_revision = fields.moved_revision;
  return version;
}

VersionFields Version::fields() const {
  return {.key = std::string(key()),
          .value = value(),
          .position = position,
          .timestamp = timestamp,
          .create_revision = create_revision,
          .count = count,
          .lifetime = lifetime(),
          .is_expiry = is_expiry,
          .borrowed_size = borrowed_size(),
          .patch = patch(),
          .moved_revision = moved_revision()};
}

Bytes Version::lend_value(Patch patch) const {
  PAWL_CHECK(is_uncommitted && large_value() && !is_cold());
  Extras& it = extras_to_change();
  Bytes value = std::move(std::exchange(it.large_value, nullptr)->bytes);
  it.borrowed_size = static_cast<std::uint32_t>(value.size());
  it.patch = std::move(patch);
  return value;
}

}  // namespace pawl::store
