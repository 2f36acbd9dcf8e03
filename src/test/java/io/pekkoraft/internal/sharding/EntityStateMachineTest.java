package io.pekkoraft.internal.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.sharding.GroupCommand.Delete;
import io.pekkoraft.internal.sharding.GroupCommand.InitGroupCount;
import io.pekkoraft.internal.sharding.GroupCommand.LoadEntity;
import io.pekkoraft.internal.sharding.GroupCommand.Persist;
import io.pekkoraft.internal.sharding.GroupCommand.Replace;
import io.pekkoraft.internal.sharding.GroupCommand.SetAside;
import io.pekkoraft.internal.sharding.GroupCommand.WriteBatch;
import io.pekkoraft.internal.sharding.GroupResult.BatchResults;
import io.pekkoraft.internal.sharding.GroupResult.EntityLoaded;
import io.pekkoraft.internal.sharding.GroupResult.Mismatch;
import io.pekkoraft.internal.sharding.GroupResult.Persisted;
import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class EntityStateMachineTest {
  private static final byte[] EVENT = {1, 2, 3};
  private static final int MAX_DIGEST_BYTES = 1 << 20;

  private final EntityStateMachine machine = new EntityStateMachine();

  private EntityTable apply(EntityTable before, Command<?> command) {
    var context = new CommandContext(LogIndex.of(1), Term.of(1));
    return machine.commandHandler().handle(context, before, command).newState().orElseThrow();
  }

  private EntityTable persist(EntityTable before, String id, byte[] event) {
    return apply(
        before, new Persist(id, before.find(id).version(), new WriterEpoch(1), List.of(event)));
  }

  private EntityLoaded load(EntityTable table, String id) {
    return (EntityLoaded) machine.queryHandler().answer(table, new LoadEntity(id));
  }

  @Test
  @DisplayName("events are stored after the state; a newer state replaces both")
  void storesStateAndEvents() {
    var table = persist(persist(machine.emptyState(), "a", EVENT), "a", new byte[] {4});
    assertThat(load(table, "a").events()).containsExactly(EVENT, new byte[] {4});
    assertThat(table.find("a").version()).isEqualTo(new EntityVersion(2, new WriterEpoch(1)));

    var state = new byte[] {5};
    table =
        apply(
            table,
            new Replace("a", table.find("a").version(), new WriterEpoch(1), state, List.of()));
    assertThat(load(table, "a").state()).isEqualTo(state);
    assertThat(load(table, "a").events()).isEmpty();
    assertThat(table.find("a").version()).isEqualTo(new EntityVersion(3, new WriterEpoch(1)));
  }

  @Test
  @DisplayName("the writes of a batch are applied in order, and a refused write affects no others")
  void appliesBatch() {
    var epoch = new WriterEpoch(1);
    var first = new Persist("a", EntityVersion.NONE, epoch, List.of(EVENT));
    var outdated = new Persist("a", EntityVersion.NONE, epoch, List.of(new byte[] {9}));
    var second = new Persist("a", first.next(), epoch, List.of(new byte[] {4}));
    var batch = new WriteBatch(List.of(first, outdated, second));

    var context = new CommandContext(LogIndex.of(1), Term.of(1));
    var effect = machine.commandHandler().handle(context, machine.emptyState(), batch);

    assertThat(effect.result())
        .isEqualTo(
            new BatchResults(
                List.of(
                    new Persisted(first.next()),
                    new Mismatch(first.next()),
                    new Persisted(second.next()))));
    assertThat(load(effect.newState().orElseThrow(), "a").events())
        .containsExactly(EVENT, new byte[] {4});
  }

  private static EntityTable restored(EntityTable table) throws IOException {
    var out = new ByteArrayOutputStream();
    new EntityTableFormat().write(table, out);
    return new EntityTableFormat().read(new ByteArrayInputStream(out.toByteArray()));
  }

  @Test
  @DisplayName("§7 a snapshot does not contain the commands that are applied while it is written")
  void snapshotIsOfFrozenState() throws IOException {
    var table = persist(machine.emptyState(), "a", EVENT);

    var frozen = new EntityTableFormat().freeze(table);
    persist(persist(table, "a", new byte[] {4}), "b", EVENT);

    var restored = restored(frozen);
    assertThat(restored.all()).containsOnlyKeys("a");
    assertThat(load(restored, "a").events()).containsExactly(EVENT);
  }

  @Test
  @DisplayName("§7 a snapshot contains all entities and the number of groups")
  void snapshotContainsWholeTable() throws IOException {
    var table = apply(machine.emptyState(), new InitGroupCount(4));
    for (var id : List.of("a", "b", "c")) {
      table = persist(table, id, new byte[] {(byte) id.charAt(0)});
    }
    var restored = restored(table);
    assertThat(restored.groups()).isEqualTo(4);
    assertThat(restored.all()).hasSize(3);
    assertThat(load(restored, "b").events()).containsExactly(new byte[] {'b'});
    assertThat(restored.find("b").version()).isEqualTo(table.find("b").version());
  }

  @Test
  @DisplayName(
      "a table restored from a snapshot has the same digest, and a different event changes the"
          + " digest")
  void digestDependsOnlyOnContent() throws IOException {
    var digests = new ArrayList<OptionalLong>();
    for (var event : List.of(EVENT, new byte[] {1, 2, 4})) {
      var table = persist(persist(machine.emptyState(), "a", event), "b", EVENT);
      var format = new EntityTableFormat();
      digests.add(format.digest(table, MAX_DIGEST_BYTES));
      assertThat(format.digest(restored(table), MAX_DIGEST_BYTES))
          .isEqualTo(format.digest(table, MAX_DIGEST_BYTES));
    }
    assertThat(digests).doesNotHaveDuplicates();
  }

  @Test
  @DisplayName("a replacement or deletion that is based on an outdated version is refused")
  void refusesOutdatedRepairs() {
    var table = persist(machine.emptyState(), "a", EVENT);
    var replace =
        new Replace("a", EntityVersion.NONE, new WriterEpoch(9), new byte[] {7}, List.of());
    var delete = new Delete("a", EntityVersion.NONE);

    var context = new CommandContext(LogIndex.of(1), Term.of(1));
    var handler = machine.commandHandler();
    assertThat(handler.handle(context, table, replace).result()).isInstanceOf(Mismatch.class);
    assertThat(handler.handle(context, table, delete).result()).isInstanceOf(Mismatch.class);
  }

  @Test
  @DisplayName("an entity that is set aside becomes available again when its state is replaced")
  void replacementMakesEntityAvailable() {
    var table = persist(machine.emptyState(), "a", EVENT);
    table = apply(table, new SetAside("a", table.find("a").version(), "unreadable"));
    assertThat(machine.unavailableParts(table)).containsOnlyKeys("a");

    var state = new byte[] {7};
    var replace = new Replace("a", table.find("a").version(), new WriterEpoch(9), state, List.of());
    table = apply(table, replace);

    assertThat(machine.unavailableParts(table)).isEmpty();
    assertThat(load(table, "a").state()).isEqualTo(state);
  }

  @Test
  @DisplayName("a deletion that is based on the current version removes the entity completely")
  void deletesEntity() {
    var table = persist(machine.emptyState(), "a", EVENT);

    table = apply(table, new SetAside("a", table.find("a").version(), "unreadable"));

    table = apply(table, new Delete("a", table.find("a").version()));

    assertThat(table.all()).isEmpty();
    assertThat(table.setAsideReasons()).isEmpty();
    assertThat(table.find("a").version()).isEqualTo(EntityVersion.NONE);
  }
}
