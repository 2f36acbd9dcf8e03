package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.w3c.dom.NodeList;

/** Checks that a build with {@code -DskipTests} downloads no library that only tests need. */
class PomTest {
  private static final List<String> POMS =
      List.of(
          "pom.xml",
          "library/pom.xml",
          "cluster/pom.xml",
          "journal/pom.xml",
          "cli/pom.xml",
          "all/pom.xml");

  private static List<String> texts(String xpath) throws Exception {
    var texts = new ArrayList<String>();
    for (var file : POMS) {
      texts.addAll(texts(file, xpath));
    }
    return texts;
  }

  private static List<String> texts(String file, String xpath) throws Exception {
    var pom = DocumentBuilderFactory.newDefaultInstance().newDocumentBuilder().parse(file);
    var nodes =
        (NodeList)
            XPathFactory.newDefaultInstance()
                .newXPath()
                .evaluate(xpath, pom, XPathConstants.NODESET);
    return IntStream.range(0, nodes.getLength())
        .mapToObj(i -> nodes.item(i).getTextContent())
        .toList();
  }

  @Test
  @DisplayName("the profile tests has all dependencies of the tests, and no others")
  void testDependencies() throws Exception {
    assertThat(texts("//dependency[scope='test']/artifactId"))
        .contains("junit-jupiter")
        .containsExactlyElementsOf(
            texts("//profile[id='tests']/dependencies/dependency/artifactId"));
  }

  @Test
  @DisplayName("-DskipTests turns that profile off, and the compilation of the tests too")
  void activation() throws Exception {
    assertThat(texts("//profile[id='tests']/activation/property/*"))
        .containsOnly("skipTests", "!true");
    assertThat(texts("//profile[properties/maven.test.skip='true']/activation/property/*"))
        .containsExactly("skipTests", "true");
  }

  @Test
  @DisplayName("each execution that copies jars for the tests is skipped with the tests")
  void copies() throws Exception {
    assertThat(texts("//execution[goals/goal='copy']/id"))
        .isNotEmpty()
        .isSubsetOf(texts("//execution[configuration/skip='${maven.test.skip}']/id"));
  }
}
