// Goal: a data folder belongs to one node of one cluster and to one process at a time; whatever else it is
// given is refused with a sentence and an exit code, and is left as it was.

#include "real/disk/folder.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>

#include "real/disk/members_file.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

constexpr Identity kSelf{ClusterId{7}, NodeId{2}};

std::string read_file(const std::string& path) {
  std::ifstream stream(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(stream), std::istreambuf_iterator<char>()};
}

void write_file(const std::string& path, const std::string& text) {
  std::ofstream(path, std::ios::binary) << text;
}

/// Every file below a folder with its content.
std::map<std::string, std::string> picture(const std::string& path) {
  std::map<std::string, std::string> files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(path)) {
    files[entry.path()] = entry.is_regular_file() ? read_file(entry.path()) : "folder";
  }
  return files;
}

/// A folder that a node has used.
void make_used(const std::string& path) {
  auto folder = Folder::open(path, kSelf);
  ASSERT_TRUE(folder.has_value());
  std::filesystem::create_directory(folder->log_path());
  ASSERT_TRUE(folder->mark_ready().has_value());
}

void expect_refused(const std::string& path, Identity identity, int exit_code, const std::string& part) {
  const auto before = picture(path);
  const auto folder = Folder::open(path, identity);
  ASSERT_FALSE(folder.has_value());
  EXPECT_EQ(folder.error().exit_code, exit_code) << folder.error().what;
  EXPECT_NE(folder.error().what.find(part), std::string::npos) << folder.error().what;
  EXPECT_EQ(picture(path), before);
}

/// With each bit flipped, and cut at each byte.
std::vector<std::string> every_damage_of(const std::string& sound) {
  std::vector<std::string> all;
  for (std::size_t at = 0; at < sound.size(); ++at) {
    all.push_back(sound.substr(0, at));
    for (int bit = 0; bit < 8; ++bit) all.emplace_back(sound)[at] = static_cast<char>(sound[at] ^ (1 << bit));
  }
  return all;
}

TEST(Folder, IsNewUntilItsLogStands) {
  const TemporaryFolder temporary;
  const std::string path = temporary / "a/b";
  {
    const auto folder = Folder::open(path, kSelf);
    ASSERT_TRUE(folder.has_value());
    EXPECT_TRUE(folder->is_new());
    write_file(folder->log_path(), "what an interrupted first start left");
  }
  {
    auto folder = Folder::open(path, kSelf);
    ASSERT_TRUE(folder.has_value());
    EXPECT_TRUE(folder->is_new());
    EXPECT_FALSE(std::filesystem::exists(folder->log_path()));
    ASSERT_TRUE(folder->mark_ready().has_value());
  }
  const auto folder = Folder::open(path, kSelf);
  ASSERT_TRUE(folder.has_value());
  EXPECT_FALSE(folder->is_new());
}

TEST(Folder, ASecondProcessIsRefused) {
  const TemporaryFolder temporary;
  make_used(temporary / "d");
  const auto first = Folder::open(temporary / "d", kSelf);
  ASSERT_TRUE(first.has_value());
  expect_refused(temporary / "d", kSelf, kExitTryLater, "another process is using");
}

TEST(Folder, AnotherClustersOrNodesIsRefused) {
  const TemporaryFolder temporary;
  make_used(temporary / "d");
  expect_refused(temporary / "d", {ClusterId{8}, NodeId{2}}, kExitData,
                 "node 2 of cluster 7; this is node 2 of cluster 8");
  expect_refused(temporary / "d", {ClusterId{7}, NodeId{3}}, kExitData,
                 "node 2 of cluster 7; this is node 3 of cluster 7");
}

TEST(Folder, AnotherFormatIsRefused) {
  const TemporaryFolder temporary;
  make_used(temporary / "d");
  const std::string text = read_file(temporary / "d/identity");
  const auto with_format = [&](const std::string& format) {
    std::string other = text;
    return other.replace(text.find("format 12"), 9, "format " + format);
  };
  write_file(temporary / "d/identity", with_format("14"));
  expect_refused(temporary / "d", kSelf, kExitData, "use a newer pawld");
  write_file(temporary / "d/identity", with_format("1"));
  expect_refused(temporary / "d", kSelf, kExitData, "`pawld migrate --into NEW-DIR`");
}

TEST(Folder, ADamagedIdentityIsRefusedAtEveryBit) {
  const TemporaryFolder temporary;
  make_used(temporary / "d");
  const std::string sound = read_file(temporary / "d/identity");
  for (const std::string& damaged : every_damage_of(sound)) {
    write_file(temporary / "d/identity", damaged);
    const auto folder = Folder::open(temporary / "d", kSelf);
    ASSERT_FALSE(folder.has_value()) << damaged;
    EXPECT_EQ(folder.error().exit_code, kExitData);
  }
  write_file(temporary / "d/identity", "");
  expect_refused(temporary / "d", kSelf, kExitData, "nothing was changed");
}

TEST(Folder, DamagedMembersAreRefusedAtEveryBit) {
  KnownCluster known;
  known.self = {.node = kSelf.node, .number = 8412};
  known.addresses[kSelf.node] = parse_address("127.0.0.1:7002").value();
  const std::string sound = write_members_file(known);
  ASSERT_EQ(read_members_file(sound), known);
  for (const std::string& damaged : every_damage_of(sound))
    ASSERT_FALSE(read_members_file(damaged).has_value()) << damaged;
}

TEST(Folder, ReadsAllOfALongFile) {
  const TemporaryFolder temporary;
  const auto folder = Folder::open(temporary / "d", kSelf);
  const std::string many_members(50'000, 'm');
  ASSERT_TRUE(folder->write("members", many_members).has_value());
  EXPECT_EQ(folder->read("members").value(), many_members);
}

TEST(Folder, AFolderOfSomethingElseIsRefused) {
  const TemporaryFolder temporary;
  write_file(temporary / "thesis.tex", "a year of work");
  expect_refused(temporary.path(), kSelf, kExitData, "not a pawl data directory");
}

TEST(Folder, AFolderWithoutItsIdentityIsRefused) {
  const TemporaryFolder temporary;
  make_used(temporary / "d");
  std::filesystem::remove(temporary / "d/identity");
  expect_refused(temporary / "d", kSelf, kExitData, "the identity file was lost");
}

TEST(Folder, APlaceThatCannotBeMadeIsRefused) {
  const TemporaryFolder temporary;
  write_file(temporary / "file", "");
  const auto folder = Folder::open(temporary / "file/d", kSelf);
  ASSERT_FALSE(folder.has_value());
  EXPECT_EQ(folder.error().exit_code, kExitCannotCreate);
}

}  // namespace
}  // namespace pawl::real
