package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RaftEventPrinterTest {
  @Test
  @DisplayName("a limited number of lines from before the banner are printed after it")
  void holdsLinesBack() {
    var lines = new ArrayList<String>();
    var printer = new RaftEventPrinter(lines::add);
    for (var i = 0; i <= RaftEventPrinter.MAX_HELD_BACK; i++) {
      printer.print("early");
    }
    printer.begin("banner");
    printer.print("late");
    assertThat(lines)
        .startsWith("banner", "early")
        .endsWith("early", "late")
        .hasSize(RaftEventPrinter.MAX_HELD_BACK + 2);
  }
}
