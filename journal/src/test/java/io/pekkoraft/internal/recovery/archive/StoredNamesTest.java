package io.pekkoraft.internal.recovery.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that the field names in the archive's catalog and in a node's record of the archive do not
 * change. The JSON reader treats a missing number as 0 and a missing {@code Optional} as empty, so
 * a renamed record component could lose its stored value without an error. The samples in this test
 * therefore contain every field.
 */
class StoredNamesTest {
  private static final String CATALOG =
      """
      {"format": 7, "consents": 1, "end": {"segment": 9, "offset": 70, "millis": 5000},
       "positions": [{"group": 11, "batch": 12, "digest": 13}], "bytes": 800, "elapsedMillis": 40,
       "generations": [{"claim": {"generation": 2, "writer": "a"}, "firstSegment": 3}],
       "timeline": {
         "stretches": [{"first": {"segment": 3, "offset": 10, "millis": 1000},
                        "last": {"segment": 9, "offset": 70, "millis": 5000}}],
         "isOpen": true, "refuted": {"firstMillis": 8000, "lastMillis": 9000}},
       "inventory": {
         "bases": [{"claim": {"generation": 2, "writer": "a"}, "attempt": 1, "startSegment": 4,
                    "bytesBefore": 100, "offset": 20, "elapsedMillis": 10,
                    "first": {"segment": 5, "offset": 30, "millis": 2000},
                    "time": "1970-01-01T00:00:02Z", "drill": "PASSED",
                    "isMissing": true, "isDamaged": true}],
         "holes": [{"before": {"segment": 6, "offset": 40, "millis": 3000},
                    "isMissingSegment": true}],
         "expired": {"below": 2, "deletedBelow": 1, "elapsedMillis": 20},
         "lastLoss": {"reason": "lost", "elapsedMillis": 30},
         "lastDrill": {"time": "1970-01-01T00:00:03Z", "failure": "differs"},
         "scrub": {"beganMillis": 35, "fullMillis": 25, "upTo": 4, "checkpoint": "{}"},
         "baseRequestedIn": 1}}
      """;

  private static final String LAST_SEEN =
      """
      {"location": "/archive", "home": {"names": ["n1"], "path": "/data"},
       "mark": {"consents": 1, "segment": 9, "claim": {"generation": 2, "writer": "a"},
                "ordinal": 7}}
      """;

  @Test
  @DisplayName("each stored field of a catalog is read, and written under the same name")
  void catalog() {
    assertKeepsFields(CATALOG, ArchiveCatalog.class);
  }

  @Test
  @DisplayName("each stored field of a node's record is read, and written under the same name")
  void lastSeen() {
    assertKeepsFields(LAST_SEEN, LastSeenSegment.Saved.class);
  }

  private static void assertKeepsFields(String json, Class<?> type) {
    var stored = json.getBytes(UTF_8);
    var written = AdminJson.write(AdminJson.read(stored, type));
    assertThat(AdminJson.read(written, JsonNode.class))
        .isEqualTo(AdminJson.read(stored, JsonNode.class));
  }
}
