package io.pekkoraft.internal.common.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SlotSetTest {
  private static final class Item extends SlotSet.Element {}

  @Test
  @DisplayName(
      "the set contains each object until it is removed, even if there are more objects than slots")
  void holdsMoreObjectsThanSlots() {
    var set = new SlotSet<Item>();
    var items = IntStream.range(0, 10_000).mapToObj(i -> new Item()).toList();
    items.forEach(set::add);
    assertThat(items).as("some items have no slot").extracting(item -> item.slot).contains(-1);
    assertThat(contentOf(set)).containsExactlyInAnyOrderElementsOf(items);

    assertThat(items.subList(0, 9999)).allMatch(set::remove).noneMatch(set::remove);
    assertThat(contentOf(set)).containsExactly(items.get(9999));
  }

  private static ArrayList<Item> contentOf(SlotSet<Item> set) {
    var content = new ArrayList<Item>();
    set.forEach(content::add);
    return content;
  }
}
