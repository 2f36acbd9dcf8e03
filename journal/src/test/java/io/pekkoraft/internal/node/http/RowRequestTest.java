package io.pekkoraft.internal.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.projection.admin.ProjectionApi.RowRequest;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RowRequestTest {
  @Test
  @DisplayName("a list may repeat a value, as the compound key of a view's row can")
  void repeatedValue() {
    var request = HttpRequest.POST("/").withEntity("{\"key\": [\"7\", \"7\"]}");
    assertThat(JsonBody.of(request, RowRequest.class).key()).containsExactly("7", "7");
  }
}
