package io.pekkoraft.internal.ops.adminapi;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.ops.adminapi.EntityApi.ShownPayload;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ShownPayloadTest {
  @Test
  @DisplayName("the numbers in an event keep their digits, and an event without JSON gets none")
  void events() {
    for (var content : List.of("\"json\":[1.10,0.12345678901234567890123]", "\"text\":\"Sold\"")) {
      var json =
          """
          {"serializerId":33,"manifest":"Sold","size":2,"base64":"AQI=",%s}\
          """
              .formatted(content);
      var event = AdminJson.read(json.getBytes(StandardCharsets.UTF_8), ShownPayload.class);
      assertThat(AdminJson.tree(event)).hasToString(json);
    }
  }
}
