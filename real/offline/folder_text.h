#pragma once
// A data folder's content, for people and for scripts. Without a line end.

#include <string>

#include "real/offline/folder_view.h"

namespace pawl::real {

std::string folder_text(const FolderView& view);
std::string folder_json(const FolderView& view);

}  // namespace pawl::real
