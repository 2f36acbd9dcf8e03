package io.pekkoraft.tool.cli;

import java.io.PrintWriter;
import java.util.Locale;

/** A progress bar on standard error. */
final class ProgressBar implements AutoCloseable {
  private static final int BAR_WIDTH = 30;

  /** The width of the whole line in characters: the bar, the percentage and the name. */
  private static final int LINE_WIDTH = BAR_WIDTH + 34;

  private final PrintWriter out;
  private final boolean isShown;
  private long total;
  private long completed;
  private int shownPercent = -1;

  ProgressBar(PrintWriter out, boolean isShown) {
    this.out = out;
    this.isShown = isShown;
  }

  /** Adds to the total amount of work, in any unit. */
  void addToTotal(long amount) {
    total += amount;
  }

  /**
   * Adds to the completed work.
   *
   * @param name the name of the completed part, which is shown next to the bar
   */
  void addToCompleted(long amount, String name) {
    completed += amount;
    var percent = (int) Math.min(100, total == 0 ? 100 : completed * 100 / total);
    if (percent != shownPercent) {
      show(percent, name);
    }
  }

  /** Draws the bar, for work whose total is not known. */
  void show(int percent, String name) {
    if (isShown) {
      shownPercent = percent;
      var filled = BAR_WIDTH * percent / 100;
      out.printf(
          Locale.ROOT,
          "\r[%s%s] %3d %%  %-24.24s",
          "#".repeat(filled),
          " ".repeat(BAR_WIDTH - filled),
          percent,
          name);
      out.flush();
    }
  }

  void clear() {
    if (shownPercent >= 0) {
      shownPercent = -1;
      out.print("\r" + " ".repeat(LINE_WIDTH) + "\r");
      out.flush();
    }
  }

  @Override
  public void close() {
    clear();
  }
}
