package io.pekkoraft.internal.core.raft.snapshotfile;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SnapshotFileNamesTest {
  private final Locale originalLocale = Locale.getDefault();

  @AfterEach
  void restoreLocale() {
    Locale.setDefault(originalLocale);
  }

  @ParameterizedTest
  @DisplayName(
      "a snapshot's id and the name of its file are formatted the same way in every locale")
  @ValueSource(strings = {"en-US", "ar-EG", "fa-IR", "tr-TR"})
  void nameIsIndependentOfLocale(String locale) {
    Locale.setDefault(Locale.forLanguageTag(locale));
    var id = new SnapshotId(new LogPosition(Term.of(3), LogIndex.of(42)), 0xCAFE);
    assertThat(id).hasToString(id.position() + "#0000cafe");

    var name = SnapshotFileNames.committed(id);
    assertThat(name).containsPattern("^[0-9]{19}-[0-9]{19}-0000cafe").contains("42-", "3-");
    assertThat(SnapshotFileNames.id(Path.of(name))).contains(id);
  }
}
