package io.pekkoraft.tool.demo;

import static io.pekkoraft.Transfers.transferLeadership;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.PeerId;
import io.pekkoraft.TestSettings;
import io.pekkoraft.javadsl.RaftGroup;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the key-value demo's watch endpoint, which streams changes of keys to a client. The tests
 * use a real HTTP server and a group of three peers.
 */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class WatchHttpTest {
  private static final String LARGE = "x".repeat(KeyValue.MAX_PUBLISHED_LENGTH);

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create("kv-watch", ConfigFactory.load("in-memory-long-timeouts.conf"));

  private final RaftGroup group =
      RaftGroup.spawn(
          kit.system(),
          "kv",
          PeerId.setOf("p1", "p2", "p3"),
          KeyValue::new,
          TestSettings.of(kit.system(), "notifications.buffer-size = 1 MiB"));
  private final HttpTestClient http = HttpTestClient.serve(kit.system(), KeyValueRoute.of(group));

  private record Event(String type, String data, String id) {
    String text() {
      return type + " " + data.replace('"', '\'');
    }
  }

  /** An open watch, whose first event has arrived. */
  private final class Watch implements AutoCloseable {
    private final HttpURLConnection connection;
    private final BufferedReader lines;
    private final Event start;

    private Watch(String query) throws IOException {
      this(query, null);
    }

    private Watch(String query, String lastEventId) throws IOException {
      var url = URI.create("http://127.0.0.1:" + http.port() + "/watch?" + query).toURL();
      connection = (HttpURLConnection) url.openConnection();
      connection.setRequestProperty("X-Admin-Token", HttpTestClient.localToken());
      connection.setReadTimeout(60_000);
      connection.setRequestProperty("Accept", "text/event-stream");
      if (lastEventId != null) {
        connection.setRequestProperty("Last-Event-ID", lastEventId);
      }
      lines =
          new BufferedReader(
              new InputStreamReader(connection.getInputStream(), StandardCharsets.UTF_8));
      start = next();
      assertThat(start.type()).isEqualTo("position");
    }

    /** The next event other than a heartbeat; null at the end of the stream. */
    private Event next() throws IOException {
      var fields = new HashMap<String, String>();
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        if (!line.isEmpty()) {
          var field = line.split(":", 2);
          fields.put(field[0], field[1]);
        } else if (fields.containsKey("event")) {
          return new Event(fields.get("event"), fields.get("data"), fields.get("id"));
        }
      }
      return null;
    }

    @Override
    public void close() {
      connection.disconnect();
    }
  }

  @Test
  @DisplayName("a watch gets the changes of its keys in order, also across a change of the leader")
  void inOrder() throws Exception {
    http.put("/kv/app-a", "before");
    try (var prefix = new Watch("prefix=app-");
        var key = new Watch("key=app-b")) {
      http.put("/kv/app-a", "two\nlines");
      http.put("/kv/other", "x");
      http.put("/kv/app-a?expected=wrong", "x").is(409);
      transferLeadership(group.admin());
      http.delete("/kv/app-a").is(204);
      http.put("/kv/app-b?ttl=50ms", "short");

      assertThat(prefix.next().text()).isEqualTo("put {'key':'app-a','value':'two\\nlines'}");
      assertThat(prefix.next().text()).isEqualTo("delete {'key':'app-a'}");
      for (var watch : new Watch[] {prefix, key}) {
        assertThat(watch.next().text()).isEqualTo("put {'key':'app-b','value':'short'}");
        assertThat(watch.next().text()).isEqualTo("expire {'key':'app-b'}");
      }
      http.get("/kv/app-b").isProblem(404);
    }
  }

  @Test
  @DisplayName("a watch begins after the index of a read, and resumes after Last-Event-ID")
  void resumes() throws Exception {
    var query = "key=r&after=" + http.get("/kv/r").isProblem(404).header("Raft-Index");
    http.put("/kv/r", "1");
    http.put("/kv/r", "2");

    try (var watch = new Watch(query)) {
      var first = watch.next();
      assertThat(first.text()).isEqualTo("put {'key':'r','value':'1'}");
      try (var resumed = new Watch(query, first.id())) {
        assertThat(resumed.next().text()).isEqualTo("put {'key':'r','value':'2'}");
      }
    }
  }

  @Test
  @DisplayName("a watch that is too late is told so, but that of a quiet key keeps up")
  void tooLate() throws Exception {
    try (var quiet = new Watch("key=quiet")) {
      var position = quiet.start;
      for (var i = 0; i < 20; i++) {
        http.put("/kv/busy", LARGE);
        position = quiet.next();
      }
      http.put("/kv/quiet", LARGE + "x");

      try (var late = new Watch("key=quiet", quiet.start.id());
          var resumed = new Watch("key=quiet", position.id())) {
        assertThat(late.next().text()).startsWith("failed {'reason':'VALUES_DISCARDED'");
        assertThat(late.next()).isNull();
        assertThat(resumed.next().text()).isEqualTo("put {'key':'quiet'}");
      }
    }
  }

  @Test
  @DisplayName("a watch after an index that the store has not reached fails")
  void tooEarly() throws Exception {
    try (var watch = new Watch("prefix=&after=999999999")) {
      assertThat(watch.next().text()).startsWith("failed {'reason':'NO_SUCH_INDEX'");
    }
  }

  @Test
  @DisplayName("a watch with invalid parameters gets 400")
  void invalid() {
    for (var query : new String[] {"", "key=a&prefix=b", "key=a&after=-1", "key=a&since=1"}) {
      http.get("/watch?" + query).isProblem(400);
    }
    http.get("/watch?key=a", "Last-Event-ID", "x").isProblem(400);
  }
}
