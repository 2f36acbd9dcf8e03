package io.pekkoraft.internal.cluster.placement.node;

import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.TABLE_ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.cluster.placement.node.PlacementStorage.Saved;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlacementFilesTest {
  @TempDir private Path directory;

  private PlacementFiles files() {
    return PlacementFiles.in(directory.resolve("placement").toString());
  }

  @Test
  @DisplayName("a data directory keeps its id, and a new directory gets a different id")
  void id() {
    var id = files().id();
    assertThat(files().id()).isEqualTo(id);
    assertThat(PlacementFiles.in(directory.resolve("other").toString()).id()).isNotEqualTo(id);
  }

  @Test
  @DisplayName("the table and the removed peers are read as they were saved")
  void saved() {
    assertThat(files().saved()).isEmpty();
    var table =
        PlacementTable.create(TABLE_ID)
            .withNewDataDir(new DataDir("d1", "n1", "zone", 100, "", DataDirState.DRAINING))
            .withNewDataDir(new DataDir("d2", "n2", "", 50, "", DataDirState.UP))
            .withGroup("events-0", new TreeSet<>(Set.of(1)))
            .withMoves(List.of(new Move("events-0", 1, 2)))
            .withVersion(7);
    var saved = new Saved(table, new TreeSet<>(Set.of("events-1/1")));
    files().save(saved);
    assertThat(files().saved()).contains(saved);
  }

  @Test
  @DisplayName("a file can be read even if a newer version has added a field")
  void newerVersion() throws Exception {
    var table =
        PlacementTable.create(TABLE_ID)
            .withNewDataDir(new DataDir("d1", "n1", "", 100, "", DataDirState.UP));
    files().save(new Saved(table, new TreeSet<>()));
    var file = new ChecksummedFile(directory.resolve("placement/placement"));
    var newer = file.read().orElseThrow().replace("{\"id\"", "{\"added\":1,\"id\"");
    assertThat(newer).contains("added");
    file.write(newer);
    assertThat(files().saved().map(Saved::table)).contains(table);
  }

  @Test
  @DisplayName("the error for a damaged file says how to recover")
  void damaged() throws Exception {
    files().save(new Saved(PlacementTable.create(TABLE_ID), new TreeSet<>()));
    Files.writeString(directory.resolve("placement/placement"), "{\"table\": ");
    assertThatThrownBy(() -> files().saved())
        .hasMessageContaining("is damaged")
        .hasMessageContaining("start this node with an empty data directory");
    Files.writeString(directory.resolve("placement/data-dir-id"), "?");
    assertThatThrownBy(() -> files().id()).hasMessageContaining("is damaged");
    Files.write(directory.resolve("placement/data-dir-id"), new byte[] {(byte) 0xff});
    assertThatThrownBy(() -> files().id()).hasMessageContaining("is damaged");
  }

  @Test
  @DisplayName("a flipped bit or a truncation at any byte of the placement is detected")
  void anyDamage() throws Exception {
    files().save(new Saved(PlacementTable.create(TABLE_ID), new TreeSet<>()));
    var file = directory.resolve("placement/placement");
    var intact = Files.readAllBytes(file);
    for (var at = 0; at < intact.length; at++) {
      var flipped = intact.clone();
      flipped[at] ^= 1;
      for (var damaged : List.of(flipped, Arrays.copyOf(intact, at))) {
        Files.write(file, damaged);
        assertThatThrownBy(() -> files().saved()).hasMessageContaining("is damaged");
      }
    }
  }

  @Test
  @DisplayName("a directory that has saved a table of a newer format version is refused")
  void newerFormat() {
    files().save(new Saved(PlacementTable.create(TABLE_ID).withFormatVersion(99), new TreeSet<>()));
    assertThatThrownBy(this::files).hasMessageContaining("has format version 99");
  }

  @Test
  @DisplayName("a directory whose format version is damaged is refused, and not marked anew")
  void damagedMarker() throws Exception {
    files();
    var marker = Files.writeString(directory.resolve(FormatMarker.FILE), "{}");
    assertThatThrownBy(this::files).hasMessageContaining("has a damaged file `format`");
    assertThat(marker).hasContent("{}");
  }
}
