// Lines of text whose cells are aligned into columns.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace alloy::syntax {

// Builds a text in which what stands in consecutive lines between tabs is aligned: a column is a
// run of lines that have a cell at the same place, and is as wide as its widest cell and a blank.
// The text behind a line's last tab belongs to no column. Blanks at the end of a line are dropped.
class Layout {
 public:
  // Makes room for a text of about this size.
  void reserve(size_t bytes);
  // Raises the limit on padding, which deep nesting or one long name can add to every line.
  void allow_blanks(size_t count) { blanks_left_ += count; }
  bool lacks_blanks() const { return blanks_left_ == 0; }

  // Text without line ends and tabs.
  void text(std::string_view text) { pending_ += text; }
  // Writes text unchanged: its blanks and line ends aren't treated as layout.
  void verbatim(std::string_view text);
  // Like verbatim(), but line ends start new lines. (A comment is one wide cell instead.)
  void verbatim_lines(std::string_view text);

  // Ends the cell. A run of empty cells at the start of a line is written as tabs.
  void tab() { end_cell(/*is_soft=*/false); }
  // Like tab(), for a column that vanishes if all its cells are empty.
  void soft_tab() { end_cell(/*is_soft=*/true); }
  void indent(uint32_t tabs);
  void end_line();
  // Ends the line and every column.
  void end_run();

  // The text so far. To be called last.
  std::string finish();

 private:
  struct Cell {
    uint32_t size;
    uint32_t width;  // The cell's width in characters.
    bool is_soft;
  };
  struct Line {
    uint32_t first_cell;  // The line's cells end at the next line's first cell.
    uint32_t text;        // The offset of the line's text in pending_.
    bool keeps_trailing_blanks;
  };

  void end_cell(bool is_soft);
  size_t take_blanks(size_t count);
  void finish_line();
  void flush();
  uint32_t cell_count(size_t line) const;
  const Cell& cell(size_t line, size_t column) const;
  void arrange();
  uint32_t column_width(size_t line, size_t last, size_t column) const;
  void write_line(size_t index);

  size_t blanks_left_ = 8 << 20;
  std::string out_;
  // These three members hold the lines whose columns may still grow; the text has no tabs or
  // newlines.
  std::string pending_;
  std::vector<Cell> cells_;
  std::vector<Line> lines_{{0, 0, false}};
  uint32_t cell_start_ = 0;
  uint32_t verbatim_end_ = 0;
  std::vector<uint32_t> widths_;  // The widths of the columns of the current line.
};

}  // namespace alloy::syntax
