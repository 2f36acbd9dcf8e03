package io.pekkoraft.internal.core.common.util;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.IsolatedClassPath;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LibraryVersionTest {
  @Test
  @DisplayName("a node knows its version from the jar of the cluster module alone")
  void fromOwnJar(@TempDir Path jar) throws Exception {
    var pom =
        DocumentBuilderFactory.newDefaultInstance().newDocumentBuilder().parse("cluster/pom.xml");
    var folder =
        XPathFactory.newDefaultInstance()
            .newXPath()
            .evaluate("concat(/project/parent/groupId, '/', /project/artifactId)", pom);
    var metadata = Files.createDirectories(jar.resolve("META-INF/maven").resolve(folder));
    Files.writeString(metadata.resolve("pom.properties"), "version=7.8.9");

    assertThat(IsolatedClassPath.run(Application.class, _ -> true, List.of(jar.toFile())))
        .isEqualTo("7.8.9");
  }

  public record Application() implements Callable<String> {
    @Override
    public String call() {
      return LibraryVersion.VERSION.orElse("unknown");
    }
  }
}
