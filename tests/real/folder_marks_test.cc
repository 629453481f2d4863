// Goal: a folder that was copied, or put back from a copy, is known for one; a folder that stayed is not.

#include "real/disk/folder_marks.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

constexpr Identity kOwner{ClusterId{7}, NodeId{2}};

/// A folder whose log has these segments.
void make(const std::string& path) {
  auto folder = Folder::open(path, kOwner);
  ASSERT_TRUE(folder.has_value());
  std::filesystem::create_directory(folder->log_path());
  for (const char* name : {"/1", "/2"}) std::ofstream(folder->log_path() + name) << name;
  ASSERT_TRUE(folder->mark_ready().has_value());
  ASSERT_TRUE(mark_place(*folder).has_value());
}

bool has_moved(const std::string& path) {
  const auto folder = Folder::open(path, kOwner);
  return folder && real::has_moved(*folder);
}

void copy(const std::string& from, const std::string& to) {
  std::filesystem::copy(from, to, std::filesystem::copy_options::recursive);
}

TEST(FolderMarks, AFolderThatStayedHasNotMoved) {
  const TemporaryFolder temporary;
  make(temporary / "a");
  EXPECT_FALSE(has_moved(temporary / "a"));
  // Old segments are removed, new ones come.
  std::filesystem::remove(temporary / "a/log/1");
  std::ofstream(temporary / "a/log/3") << "3";
  EXPECT_FALSE(has_moved(temporary / "a"));
  // Another name for the same place.
  std::filesystem::rename(temporary / "a", temporary / "b");
  EXPECT_FALSE(has_moved(temporary / "b"));
}

TEST(FolderMarks, ACopyHas) {
  const TemporaryFolder temporary;
  make(temporary / "a");
  copy(temporary / "a", temporary / "b");
  EXPECT_TRUE(has_moved(temporary / "b"));
  EXPECT_TRUE(has_moved(temporary / "b")) << "until its member has caught up";
  const auto folder = Folder::open(temporary / "b", kOwner);
  ASSERT_TRUE(mark_place(*folder).has_value());
  EXPECT_FALSE(real::has_moved(*folder));
}

TEST(FolderMarks, ALogThatWasPutBackHas) {
  const TemporaryFolder temporary;
  make(temporary / "a");
  copy(temporary / "a/log", temporary / "old-log");
  std::filesystem::remove_all(temporary / "a/log");
  copy(temporary / "old-log", temporary / "a/log");
  EXPECT_TRUE(has_moved(temporary / "a"));
}

TEST(FolderMarks, AFolderIsInQuestionUntilItIsMarked) {
  const TemporaryFolder temporary;
  make(temporary / "a");
  {
    const auto folder = Folder::open(temporary / "a", kOwner);
    ASSERT_TRUE(doubt_place(*folder, Provenance::Copied).has_value());
  }
  EXPECT_TRUE(has_moved(temporary / "a")) << "though nothing has moved";
}

TEST(FolderMarks, AnOldListOfMarksIsKnownForOne) {
  const TemporaryFolder temporary;
  make(temporary / "a");
  std::filesystem::copy_file(temporary / "a/marks", temporary / "old-marks");
  std::ofstream(temporary / "a/log/3") << "3";
  {
    const auto folder = Folder::open(temporary / "a", kOwner);
    ASSERT_TRUE(mark_place(*folder).has_value());
  }
  EXPECT_FALSE(has_moved(temporary / "a"));
  // As tools do that put back only what has changed.
  std::filesystem::remove(temporary / "a/marks");
  std::filesystem::copy_file(temporary / "old-marks", temporary / "a/marks");
  EXPECT_TRUE(has_moved(temporary / "a"));
}

TEST(FolderMarks, AFolderOfAnEarlierVersionIsTakenAsItIs) {
  const TemporaryFolder temporary;
  make(temporary / "a");
  std::filesystem::remove(temporary / "a/marks");
  EXPECT_FALSE(has_moved(temporary / "a"));
}

}  // namespace
}  // namespace pawl::real
