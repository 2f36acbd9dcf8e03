package io.pekkoraft.internal.store.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import java.math.BigDecimal;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class JsonEditTest {
  private static ArrayNode array() {
    return new JsonNodeFactory(/* bigDecimalExact= */ true).arrayNode();
  }

  private static JsonNode edit(JsonNode stored, String json) {
    return JsonEdit.apply(stored, AdminJson.read(json.getBytes(UTF_8), JsonNode.class), true);
  }

  @Test
  @DisplayName("the elements behind a removed one keep their types")
  void removedElement() {
    var stored = array().add(1.5).add(new BigDecimal("2.5")).add(new byte[] {1}).add(Double.NaN);

    var edited = edit(stored, "[2.5, \"AQ==\", \"NaN\"]");

    stored.remove(0);
    assertThat(edited).isEqualTo(stored);
  }

  @Test
  @DisplayName("an edited value has the type of the one that it replaces")
  void editedValues() {
    var stored = array().add(1.5).add(new BigDecimal("2.5")).add(new byte[] {1});

    assertThat(edit(stored, "[7, 3.5, \"Ag==\"]"))
        .isEqualTo(array().add(7.0).add(new BigDecimal("3.5")).add(new byte[] {2}));
  }

  @Test
  @DisplayName("a rounded number keeps its digits in its place, and is rejected in another place")
  void roundedNumbers() {
    var stored = JsonNodeFactory.instance.objectNode().put("id", 1152921504606846977L);

    assertThat(edit(stored, "{\"id\": 1152921504606847000}")).isEqualTo(stored);
    assertThat(edit(stored, "{\"key\": 1152921504606846977}").get("key"))
        .isEqualTo(stored.get("id"));
    assertThatThrownBy(() -> edit(stored, "{\"key\": 1152921504606847000}"))
        .hasMessageContaining("1152921504606846977 and rounded it to 1152921504606847000");
  }

  @Test
  @DisplayName("the removal of one of two numbers that round alike needs the exact digits")
  void ambiguousRemoval() {
    var stored = array().add(1152921504606846977L).add(1152921504606846978L);

    assertThat(edit(stored, "[1152921504606847000, 1152921504606847000]")).isEqualTo(stored);
    assertThat(edit(stored, "[1152921504606846978]")).isEqualTo(array().add(1152921504606846978L));
    assertThatThrownBy(() -> edit(stored, "[1152921504606847000]"))
        .hasMessageContaining("rounded several");
  }

  @Test
  @DisplayName("a new fraction is a double, unless that would change its digits")
  void newValues() {
    assertThat(edit(MissingNode.getInstance(), "[2.5, 2.50, 3]"))
        .isEqualTo(array().add(2.5).add(new BigDecimal("2.50")).add(3));
  }
}
