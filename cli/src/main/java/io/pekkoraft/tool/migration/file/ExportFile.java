package io.pekkoraft.tool.migration.file;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.recovery.export.ExportLine;
import io.pekkoraft.internal.recovery.export.LineJson;
import io.pekkoraft.internal.store.SizeLimit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.function.ObjLongConsumer;

/**
 * Parses a full export, the JSON Lines file that {@code ctl export} writes, one line at a time, and
 * reports an invalid line with its line number.
 *
 * <p>The file may have been processed by scripts or copied incompletely, and a file that is
 * truncated after any line is still valid JSON Lines. To detect lost lines, the parser requires a
 * last line of type {@code end}, which states the number of lines between the header and itself.
 */
final class ExportFile {
  private static final JsonSetter.Value EMPTY_IF_ABSENT =
      JsonSetter.Value.construct(Nulls.AS_EMPTY, Nulls.FAIL);

  /**
   * The mapper for the lines of an export. It rejects unknown fields, because the value of a
   * misspelled field would otherwise be lost silently.
   */
  static final ObjectMapper JSON =
      LineJson.builder()
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .withConfigOverride(String.class, type -> type.setSetterInfo(EMPTY_IF_ABSENT))
          .withConfigOverride(List.class, type -> type.setSetterInfo(EMPTY_IF_ABSENT))
          .addModule(new SimpleModule().addDeserializer(Instant.class, new Time()))
          .build();

  static {
    JSON.getFactory()
        .setStreamReadConstraints(
            StreamReadConstraints.builder().maxStringLength(2 * SizeLimit.REQUEST.bytes()).build());
  }

  private ExportFile() {}

  /**
   * Parses a timestamp that is given either in ISO 8601 format or, as other journals store it, in
   * milliseconds since 1970.
   */
  private static final class Time extends JsonDeserializer<Instant> {
    @Override
    public Instant deserialize(JsonParser in, DeserializationContext context) throws IOException {
      return in.isExpectedNumberIntToken()
          ? Instant.ofEpochMilli(in.getLongValue())
          : Instant.parse(in.getText());
    }
  }

  /**
   * Parses the file, and passes each line to the consumer together with its line number. The final
   * line of type {@code end} is validated and returned, but is not passed to the consumer.
   */
  static ExportLine.End read(Path file, ObjLongConsumer<ExportLine> consumer) {
    try (var in = JSON.createParser(file.toFile())) {
      for (var count = -1L; ; count++) {
        require(
            in.nextToken() != null, in, "The file is truncated: it lacks the line of type `end`.");
        var number = in.currentTokenLocation().getLineNr();
        var line = parse(in, number);
        require(
            line instanceof ExportLine.Header == count < 0,
            in,
            "The first line, and no other, must have the type `header`.");
        if (line instanceof ExportLine.End end) {
          require(
              end.count() == count,
              in,
              "The `count` in the line of type `end` is "
                  + end.count()
                  + ", but "
                  + count
                  + " lines follow the header. Lines were lost or added.");
          require(in.nextToken() == null, in, "Nothing may follow the line of type `end`.");
          return end;
        }
        atLine(number, () -> consumer.accept(line, number));
      }
    } catch (JsonParseException e) {
      throw fault(e.getLocation().getLineNr(), e.getOriginalMessage());
    } catch (IOException e) {
      throw new UncheckedIOException("[" + file + "] can't be read: " + e.getMessage(), e);
    }
  }

  private static ExportLine parse(JsonParser in, long number) throws IOException {
    require(in.isExpectedStartObjectToken(), in, "Each line must be a JSON object.");
    try {
      return JSON.readValue(in, ExportLine.class);
    } catch (JsonProcessingException e) {
      throw fault(number, "It is truncated or malformed. " + e.getOriginalMessage());
    }
  }

  /**
   * Runs a check. If the check fails, the failure is rethrown with the given line number in its
   * message.
   */
  static void atLine(long number, Runnable check) {
    try {
      check.run();
    } catch (RuntimeException e) {
      throw fault(number, ExceptionCauses.reasonOf(e));
    }
  }

  private static void require(boolean condition, JsonParser in, String otherwise) {
    if (!condition) {
      throw fault(in.currentLocation().getLineNr(), otherwise);
    }
  }

  private static IllegalStateException fault(long number, String reason) {
    return new IllegalStateException(
        "Line " + number + " of the file is refused. " + PrintableText.line(reason));
  }
}
