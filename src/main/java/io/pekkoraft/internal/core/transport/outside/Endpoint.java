package io.pekkoraft.internal.core.transport.outside;

import io.pekkoraft.internal.core.common.util.PrintableText;
import java.util.regex.Pattern;

/** The host and the port on which a node accepts connections. */
public record Endpoint(String host, int port) {
  private static final Pattern FORMAT =
      Pattern.compile("([\\w.-]{1,253}|\\[[\\w:.%]{2,64}]):(\\d{1,5})");

  /**
   * Parses {@code host:port}.
   *
   * @throws IllegalArgumentException if the text has another form
   */
  public static Endpoint parse(String text) {
    var parts = FORMAT.matcher(text);
    var port = parts.matches() ? Integer.parseInt(parts.group(2)) : 0;
    if (port < 1 || port > 65_535) {
      throw new IllegalArgumentException(
          "An address must be host:port with a port from 1 to 65535, such as n1.example.com:2601 or"
              + " [::1]:2601, but was \""
              + PrintableText.line(text)
              + "\".");
    }
    return new Endpoint(parts.group(1), port);
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
