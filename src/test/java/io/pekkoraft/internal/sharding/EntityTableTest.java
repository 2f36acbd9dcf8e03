package io.pekkoraft.internal.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class EntityTableTest {
  private final EntityTable table = new EntityTable();

  private static StoredEntity entity(long number) {
    var version = new EntityVersion(number, new WriterEpoch(-number));
    return StoredEntity.of(version, new byte[] {1}, List.of(new byte[] {2}));
  }

  private void put(String id, StoredEntity entity) {
    put(table, id, entity);
  }

  private static void put(EntityTable table, String id, StoredEntity entity) {
    table.update(
        transaction -> {
          transaction.put(transaction.slot(id), entity);
          return null;
        });
  }

  @Test
  @DisplayName(
      "with more entities than the cache holds, the table equals a plain map, and each frozen copy"
          + " stays as it was")
  void behavesLikeMap() {
    var random = new Random(1);
    var expected = new HashMap<String, StoredEntity>();
    var copies = new HashMap<EntityTable, Map<String, StoredEntity>>();

    for (var step = 1; step <= 30_000; step++) {
      var id = "e" + random.nextInt(3 * EntityTable.MAX_CACHED);
      assertThat(table.find(id)).isEqualTo(expected.getOrDefault(id, StoredEntity.NONE));
      var next = random.nextInt(5) == 0 ? StoredEntity.NONE : entity(step);
      put(id, next);
      expected.compute(id, (same, before) -> next == StoredEntity.NONE ? null : next);
      if (step % 7_000 == 0) {
        copies.put(table.freeze(), Map.copyOf(expected));
      }
    }

    assertThat(table.all()).isEqualTo(expected);
    copies.forEach((copy, content) -> assertThat(copy.all()).isEqualTo(content));
  }

  @Test
  @DisplayName("the order of ids with equal hash codes does not depend on when the table is frozen")
  void orderDoesNotDependOnCache() {
    put("Aa", entity(1));
    put("BB", entity(2));
    var other = table.freeze();

    for (var each : List.of(table, other)) {
      put(each, "Aa", StoredEntity.NONE);
      if (each == other) {
        each.freeze();
      }
      put(each, "Aa", entity(3));
    }

    assertThat(table.all().keySet()).containsExactlyElementsOf(other.all().keySet());
  }

  @Test
  @DisplayName("an update that fails halfway leaves the table as it was")
  void rollsBackFailedUpdate() {
    var before = Map.of("written twice", entity(1), "deleted", entity(2));
    before.forEach(this::put);
    var failure = new OutOfMemoryError("simulated");

    assertThatThrownBy(
            () ->
                table.update(
                    transaction -> {
                      transaction.put(transaction.slot("written twice"), entity(3));
                      transaction.put(transaction.slot("written twice"), entity(4));
                      transaction.put(transaction.slot("deleted"), StoredEntity.NONE);
                      transaction.put(transaction.slot("new"), entity(5));
                      transaction.setAside("new", "unreadable");
                      transaction.initGroups(4);
                      throw failure;
                    }))
        .isSameAs(failure);

    assertThat(table.all()).isEqualTo(before);
    assertThat(table.setAsideReasons()).isEmpty();
    assertThat(table.groups()).isZero();
  }
}
