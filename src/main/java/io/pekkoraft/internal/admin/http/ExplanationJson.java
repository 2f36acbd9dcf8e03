package io.pekkoraft.internal.admin.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import io.pekkoraft.Diagnostic;
import io.pekkoraft.Explanation;
import io.pekkoraft.LogPosition;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The JSON of {@code GET /raft/explain}: the {@link Explanation} of each peer, as a description and
 * as separate fields. The top-level {@code progressing} is true when a leader reports no obstacle.
 * Durations are in milliseconds.
 */
final class ExplanationJson {
  private static final ObjectMapper JSON =
      new ObjectMapper()
          .registerModule(new Jdk8Module())
          .registerModule(
              new SimpleModule()
                  .addSerializer(PeerId.class, new AsText<>())
                  .addKeySerializer(PeerId.class, new AsFieldName<>())
                  .addSerializer(LogPosition.class, new AsText<>())
                  .addSerializer(Duration.class, new AsMillis()));

  private ExplanationJson() {}

  private static final class AsText<T> extends JsonSerializer<T> {
    @Override
    public void serialize(T value, JsonGenerator json, SerializerProvider provider)
        throws IOException {
      json.writeString(value.toString());
    }
  }

  private static final class AsFieldName<T> extends JsonSerializer<T> {
    @Override
    public void serialize(T value, JsonGenerator json, SerializerProvider provider)
        throws IOException {
      json.writeFieldName(value.toString());
    }
  }

  private static final class AsMillis extends JsonSerializer<Duration> {
    @Override
    public void serialize(Duration value, JsonGenerator json, SerializerProvider provider)
        throws IOException {
      json.writeNumber(value.toMillis());
    }
  }

  static ObjectNode of(SortedMap<PeerId, Explanation> explanations) {
    var json = JSON.createObjectNode();
    json.put(
        "progressing",
        explanations.values().stream().anyMatch(ExplanationJson::isProgressingLeader));
    explanations.values().stream().findFirst().ifPresent(any -> json.put("group", any.group()));
    var peers = json.putObject("peers");
    explanations.forEach((id, explanation) -> peers.set(id.value(), json(explanation)));
    return json;
  }

  private static boolean isProgressingLeader(Explanation explanation) {
    return explanation.role().equals(Optional.of(RaftStatus.Role.LEADER))
        && explanation.isProgressing();
  }

  private static ObjectNode json(Explanation explanation) {
    var json =
        JSON.createObjectNode()
            .put("role", explanation.role().map(Enum::name).orElse(null))
            .put("term", explanation.term().value())
            .put("progressing", explanation.isProgressing())
            .put("description", explanation.description());
    var diagnostics = json.putArray("diagnostics");
    explanation.diagnostics().forEach(diagnostic -> diagnostics.add(json(diagnostic)));
    return json;
  }

  private static ObjectNode json(Diagnostic diagnostic) {
    var json =
        JSON.createObjectNode()
            .put("type", diagnostic.getClass().getSimpleName())
            .put("description", diagnostic.description())
            .put("obstacle", diagnostic.isObstacle());
    return json.setAll(JSON.<ObjectNode>valueToTree(diagnostic));
  }
}
