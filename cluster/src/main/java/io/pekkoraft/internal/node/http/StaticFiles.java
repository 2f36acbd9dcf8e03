package io.pekkoraft.internal.node.http;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.HttpCharsets;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Serves the static files of a web page from resources on the class path. Browsers are told not to
 * reuse cached files without asking the server, so that the scripts always match the server's
 * version.
 */
public final class StaticFiles extends AllDirectives {
  /**
   * The response headers that are sent with each file. They forbid inline scripts, scripts from
   * other origins, and embedding the page in a frame.
   */
  private static final List<HttpHeader> HEADERS =
      List.of(
          RawHeader.create(
              "Content-Security-Policy",
              "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
                  + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors"
                  + " 'none'"),
          RawHeader.create("X-Content-Type-Options", "nosniff"),
          RawHeader.create("Referrer-Policy", "no-referrer"),
          RawHeader.create("Cache-Control", "no-cache"));

  private final Map<String, StaticFile> files = new LinkedHashMap<>();

  private record StaticFile(byte[] content, ContentType type) {}

  /**
   * Loads the files into memory.
   *
   * @param owner the class whose package contains the files as resources
   * @param names the names of the files
   * @throws IllegalStateException if a file is missing or its content type is unknown
   */
  public StaticFiles(Class<?> owner, List<String> names) {
    names.forEach(name -> files.put(name, read(owner, name)));
  }

  /**
   * Returns a route that responds with the named file, or with status 404 if there is no such file.
   */
  public Route file(String name) {
    var file = files.get(name);
    return file == null
        ? complete(HttpProblem.of(StatusCodes.NOT_FOUND, "There is no such file.").response())
        : complete(
            HttpResponse.create().addHeaders(HEADERS).withEntity(file.type(), file.content()));
  }

  private static StaticFile read(Class<?> owner, String name) {
    try (var in = owner.getResourceAsStream(name)) {
      if (in == null) {
        throw new IllegalStateException(
            "The resource " + name + " is not in the package of " + owner.getName() + ".");
      }
      var content = in.readAllBytes();
      return new StaticFile(content, typeOf(name));
    } catch (IOException e) {
      throw new UncheckedIOException(
          "The resource " + name + " in the package of " + owner.getName() + " can't be read: " + e,
          e);
    }
  }

  private static ContentType typeOf(String name) {
    return switch (name.substring(name.lastIndexOf('.') + 1)) {
      case "html" -> MediaTypes.TEXT_HTML.toContentType(HttpCharsets.UTF_8);
      case "css" -> MediaTypes.TEXT_CSS.toContentType(HttpCharsets.UTF_8);
      case "js" -> MediaTypes.APPLICATION_JAVASCRIPT.toContentType(HttpCharsets.UTF_8);
      case "txt" -> MediaTypes.TEXT_PLAIN.toContentType(HttpCharsets.UTF_8);
      case "svg" -> MediaTypes.IMAGE_SVG_XML.toContentType();
      default ->
          throw new IllegalStateException(
              "The content type of " + name + " is unknown. Use html, css, js, txt or svg.");
    };
  }
}
