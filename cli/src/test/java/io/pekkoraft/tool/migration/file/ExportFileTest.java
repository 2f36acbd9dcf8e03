package io.pekkoraft.tool.migration.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.recovery.export.ExportLine;
import io.pekkoraft.internal.store.ImportRequests.OffsetRange;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.tool.migration.DiskTables;
import io.pekkoraft.tool.migration.EntityItem;
import io.pekkoraft.tool.migration.PipelineParts;
import io.pekkoraft.tool.migration.RowRules;
import io.pekkoraft.tool.migration.SourceFindings;
import io.pekkoraft.tool.migration.SourceRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which export files the reader of {@code migrate from-export} accepts, and how it treats
 * edited files. The tests run without an event store.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class ExportFileTest {
  private static final long TIME = Offsets.at(TestEvents.START_MICROS);
  private static final long OF_A = Offsets.next(TIME, Slices.sliceOf("a"));
  private static final long OF_B = Offsets.next(TIME, Slices.sliceOf("b"));

  /** Two groups have written in the same microsecond. The origins are those of a and b. */
  private static final String FILE =
      """
      {'type':'header','format':1,'timestamp':'2027-01-01T00:00:00Z','offset':'%s'}
      {'type':'entity','id':'a','highestSequenceNr':2,'origin':'AWEA'}
      {'type':'event','id':'a','sequenceNr':1,'offset':'%s','payload':%s,'origin':'AWEA'}
      {'type':'event','id':'a','sequenceNr':2,'offset':'%1$s','payload':%3$s,'origin':'AWEA'}
      {'type':'entity','id':'b','highestSequenceNr':1,'origin':'AWIA'}
      {'type':'event','id':'b','sequenceNr':1,'offset':'%s','payload':%3$s,'origin':'AWIA'}
      {'type':'event','id':'c','sequenceNr':1,'payload':{'serializerId':33,'json':{'n':1.5}}}
      {'type':'projection','projection':'p','start':'CREATED','view':{'rows':2},'instances':[%s]}
      {'type':'offset','projection':'p','key':'k'}
      {'type':'row','projection':'p','key':'x','payload':%3$s}
      {'type':'row','projection':'p','key':'y','payload':%3$s}
      {'type':'end','count':10}
      """
          .formatted(
              Offsets.next(OF_A, Slices.sliceOf("a")),
              OF_A,
              "{'serializerId':31,'json':[1234567890123456789],'base64':'WzEyMzQ1Njc4OTAxMjM0NTY3ODld'}",
              OF_B,
              "{'key':'k','sources':[{'kind':'EVENTS_BY_TAG','name':'t','maxSlice':1023}]}");

  /** An export of the current version, whose origins have checksums. */
  private static final String WITH_CHECKSUMS =
      """
      {'type':'header','format':1,'timestamp':1,'offset':'9'}
      {'type':'entity','id':'a','highestSequenceNr':1,'origin':'AWEA'}
      {'type':'event','id':'a','sequenceNr':1,'offset':'1','payload':{'serializerId':2,'base64':'MQ=='},\
      'metadata':{'serializerId':2,'base64':'Mg=='},'origin':'AWEA4IjXmgc='}
      {'type':'state','id':'a','revision':1,'offset':'2','payload':{'serializerId':2,'base64':'Mw=='},\
      'origin':'AWEAlNK7jgc='}
      {'type':'end','count':3,'origin':'00000001832a55ff'}
      """;

  @AutoClose private DiskTables scratch;
  private Path file;
  private final List<String> report = new ArrayList<>();

  @BeforeAll
  void open(@TempDir Path directory) {
    scratch = PipelineParts.temporaryTables(directory.resolve("scratch"));
    file = directory.resolve("export.jsonl");
  }

  private List<SourceRow> read(String text, boolean acceptsEdits) throws IOException {
    Files.writeString(file, text.replace('\'', '"'));
    var scan =
        PipelineParts.scan(
            new RowRules(new SourceFindings(report::add), false, false, false), scratch);
    var rows = new ArrayList<SourceRow>();
    new ExportSource(file, new ExportSource.Accepted(acceptsEdits, acceptsEdits))
        .read(scan, rows::add);
    PipelineParts.requireNoObstacles(scan.findings());
    return rows;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'format':1            | 'format':2                | 1  | only the format 1
          'format':1            | 'format':1,'partial':{}   | 1  | partial
          .*header.*            | ""                        | 2  | `header`
          'timestamp':'.*?',    | ""                        | 3  | `timestamp`
          'id':'b'              | 'id':'a'                  | 5  | can't share an id
          'b','sequenceNr'      | 'z','sequenceNr'          | 6  | Rename all lines
          .*'a','sequenceNr':1.*| ""                        | 4  | does not follow number 0
          'sequenceNr':2        | 'sequenceNr':1            | 4  | does not follow number 1
          'c','sequenceNr':1    | 'c','sequenceNr':5        | 7  | does not follow number 0
          Nr':2,'origin         | Nr':3,'origin             | 2  | end at 2
          'id':'c',             | ""                        | 7  | needs an `id`
          'id':'c'              | 'id':'c','tag':'t'        | 7  | Unrecognized field
          'id':'c'              | 'id':'c','tags':[null]    | 7  | malformed
          'serializerId':33,    | ""                        | 7  | serializerId
          'serializerId':33     | 'serializerId':2          | 7  | needs `base64`
          '\\d+','payload'      | '7','payload'             | 4  | same offset
          \\d\\d','payload'     | 00','payload'             | 3  | the exported one
          6789]                 | 6788]                     | 3  | differs from its `base64`
          'rows':2              | 'rows':3                  | 8  | has 3 rows
          'key':'y'             | 'key':'x'                 | 11 | same key
          .*'type':'offset'.*   | ""                        | 12 | Lines were lost
          .*'type':'offset'.*   | The export has failed     | 9  | Unrecognized token
          .*'type':'offset'.*   | null                      | 9  | JSON object
          (.*'end'.*)           | $1$1                      | 12 | Nothing may follow
          """)
  @DisplayName("a faulty file is refused with the line and the reason")
  void refusals(String pattern, String replacement, int line, String reason) {
    assertThatThrownBy(() -> read(FILE.replaceAll(pattern, replacement), true))
        .hasMessageContainingAll("Line " + line + " ", reason);
  }

  @Test
  @DisplayName("a file that is cut at any byte is refused with its last line")
  void cuts() {
    for (var length = 0; length < FILE.strip().length(); length++) {
      var part = FILE.substring(0, length);
      assertThatThrownBy(() -> read(part, true))
          .hasMessageStartingWith("Line " + part.split("\n", -1).length + " ");
    }
  }

  @Test
  @DisplayName("a written entity whose deleted events no snapshot includes needs a confirmation")
  void missingSnapshot() throws IOException {
    var text =
        """
        {'type':'header','format':1,'timestamp':1}
        {'type':'entity','id':'whole','deletedTo':4,'highestSequenceNr':4}
        {'type':'snapshot','id':'whole','sequenceNr':4,'payload':{'serializerId':31,'json':1}}
        {'type':'entity','id':'cut','deletedTo':4,'highestSequenceNr':4}
        {'type':'snapshot','id':'cut','sequenceNr':3,'payload':{'serializerId':31,'json':1}}
        {'type':'end','count':4}
        """;
    assertThatThrownBy(() -> read(text, false))
        .hasMessageEndingWith("--accept-missing-snapshots.\n  cut");
    report.clear();

    read(text, true);

    assertThat(report).singleElement().asString().startsWith("cut\tNo snapshot");
  }

  @Test
  @DisplayName("a file from another journal may have computed doubles, but no rounded integers")
  void numbersOfAnotherJournal() throws IOException {
    var text =
        """
        {'type':'header','format':1,'timestamp':1}
        {'type':'event','id':'a','sequenceNr':1,'payload':{'serializerId':31,'json':[0.30000000000000004]}}
        {'type':'end','count':1}
        """;

    assertThat(read(text, false)).hasSize(1);
    assertThatThrownBy(
            () -> read(text.replace("0.30000000000000004", "1152921504606847000"), false))
        .hasMessageContaining("may have been rounded");
  }

  @Test
  @DisplayName("a number that jq has rounded is no edit, and keeps its digits")
  void roundedNumber() throws IOException {
    assertThat(read(FILE.replace("6789]", "6800]"), false)).isEqualTo(read(FILE, false));
  }

  @Test
  @DisplayName("JSON without its bytes is encoded, and is an edit of an exported event")
  void editedJson() throws IOException {
    var edited = FILE.replaceFirst("\\[\\d+],'base64'", "[7],'original'");

    assertThatThrownBy(() -> read(edited, false)).hasMessageContaining("were edited");
    assertThat(read(edited, true))
        .map(row -> ((EntityItem.Event) row.item()).value().payload())
        .map(it -> ReadablePayload.of(it.serializerId(), "", it.bytes().toArray()).orElseThrow())
        .contains("[7]", "{\"n\":1.5}");
  }

  @Test
  @DisplayName("other bytes in an exported event or state are an edit, but another manifest is not")
  void editedBytes() throws IOException {
    var file = WITH_CHECKSUMS;
    assertThat(read(file, false)).hasSize(2);
    assertThat(read(file.replace("'base64'", "'manifest':'Renamed','base64'"), false)).hasSize(2);

    for (var edited :
        List.of(
            file.replace("MQ==", "OQ=="),
            file.replace("Mg==", "OQ=="),
            file.replace("Mw==", "OQ=="),
            file.replaceFirst("'metadata':\\{.*?},", ""))) {
      assertThatThrownBy(() -> read(edited, false), edited).hasMessageContaining("were edited");
      assertThat(read(edited, true)).hasSize(2);
    }
  }

  @Test
  @DisplayName("a removed line, and another offset, revision or timestamp, are edits")
  void editedHistory() throws IOException {
    var oneLess = WITH_CHECKSUMS.replace("'count':3", "'count':2");
    var withoutEvent = oneLess.replaceFirst(".*'event'.*\n", "");

    for (var edited :
        List.of(
            oneLess.replaceFirst(".*'state'.*\n", ""),
            withoutEvent.replace("'highestSequenceNr':1", "'highestSequenceNr':0"),
            withoutEvent.replace("'highestSequenceNr':1", "'highestSequenceNr':1,'deletedTo':1"),
            WITH_CHECKSUMS.replace("'offset':'1'", "'offset':'3'"),
            WITH_CHECKSUMS.replace("'offset':'1'", "'offset':'1','timestamp':5"),
            WITH_CHECKSUMS.replace("'revision':1", "'revision':2"))) {
      assertThatThrownBy(() -> read(edited, false), edited).hasMessageContaining("were removed");
      assertThat(read(edited, true)).isNotEmpty();
    }
  }

  @Test
  @DisplayName("an event that is appended without an offset is no edit")
  void appendedEvent() throws IOException {
    var line = "{'type':'event','id':'a','sequenceNr':2,'payload':{'serializerId':31,'json':1}}\n";
    var added = WITH_CHECKSUMS.replace("{'type':'end','count':3", line + "{'type':'end','count':4");

    assertThat(read(added.replace("'highestSequenceNr':1", "'highestSequenceNr':2"), false))
        .hasSize(3);
  }

  @Test
  @DisplayName("an export whose last line has lost its checksum counts as edited")
  void replacedLastLine() {
    var replaced = WITH_CHECKSUMS.replaceFirst(".*'end'.*", "{'type':'end','count':3}");

    assertThatThrownBy(() -> read(replaced, false)).hasMessageContaining("lost its field `origin`");
  }

  @Test
  @DisplayName("any edit of an id or a tag leaves out all projections, and needs a confirmation")
  void edited() throws IOException {
    var event = "'id':'b','sequenceNr':1";
    for (var edited :
        List.of(
            FILE.replace(event, event + ",'tags':['unrelated']"),
            FILE.replace("},'origin':'AWIA'", "},'origin':'AWIBAXQ='"),
            FILE.replace("'b'", "'z'"))) {
      assertThatThrownBy(() -> read(edited, false))
          .hasMessageContaining("are not imported")
          .hasMessageEndingWith("  p");
      assertThat(read(edited, true)).isNotEmpty();
    }
  }

  @Test
  @DisplayName("a renamed id whose new offset is taken gets the next free ones, in its order")
  void takenOffset() throws IOException {
    var slice = Slices.sliceOf("b");
    var neighbor = TestEvents.idInGroup("N", slice, Slices.COUNT);
    var next = Offsets.next(OF_B, slice);

    assertThat(read(FILE.replace("'a'", "'" + neighbor + "'"), true))
        .filteredOn(row -> !row.id().equals("c"))
        .map(SourceRow::offset)
        .containsExactly(OF_B, next, Offsets.next(next, slice));
  }

  @Test
  @DisplayName("a gap of a renamed id's new slice keeps all offsets but the one that the row gets")
  void renamedIntoGap() {
    var slice = Slices.sliceOf("b");
    var end = TIME + 100_000;
    var offsets = new OffsetAssignment(end, PipelineParts.scan(null, scratch), row -> {});
    offsets.add(new SourceRow("b", new EntityItem.Event(TestEvents.event(1, "w", 1)), OF_A), "a");
    offsets.finish();

    assertThat(offsets.gapsBySlice(List.of(new ExportLine.Gap(TIME, end, slice, slice))).get(slice))
        .containsExactly(new OffsetRange(TIME, OF_B - 1), new OffsetRange(OF_B, end));
  }
}
