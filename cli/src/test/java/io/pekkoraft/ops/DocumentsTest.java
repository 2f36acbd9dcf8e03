package io.pekkoraft.ops;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.UserPages;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.ops.metrics.RaftMeter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Checks that the user documentation matches the settings, files, metrics, alerts and events of the
 * code.
 */
class DocumentsTest {
  private static final Path PAGES = Path.of("docs/operations");
  private static final Path METRICS = PAGES.resolve("monitoring.md");
  private static final Pattern CODE_SPAN = Pattern.compile("`([^`\n]+)`");
  private static final Pattern SETTING =
      Pattern.compile("^(pekko(?:-raft)?\\.[a-z0-9.-]*[a-z0-9])(?: *=.*)?$");
  private static final Pattern METER = Pattern.compile("^pekko\\.raft\\.[a-z.]+$");
  private static final Pattern FILE =
      Pattern.compile("(?<![\\w/.-])(?:tools|ops|docs)/[A-Za-z0-9_./-]*[A-Za-z0-9]");

  private static Stream<String> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(MatchResult::group);
  }

  private static Stream<String> codeSpans(Path page) throws IOException {
    return CODE_SPAN.matcher(Files.readString(page)).results().map(found -> found.group(1));
  }

  @Test
  @DisplayName("every setting that a page for users names exists")
  void settings() throws IOException {
    var config =
        ConfigFactory.load()
            .withFallback(ConfigFactory.parseResources("pekko-raft.conf"))
            .resolve();
    var unknown = new ArrayList<String>();
    for (var page : UserPages.all()) {
      codeSpans(page)
          .filter(name -> !METER.matcher(name).matches())
          .flatMap(name -> SETTING.matcher(name).results().map(found -> found.group(1)))
          .filter(name -> !config.hasPath(name))
          .forEach(name -> unknown.add(page + ": " + name));
    }
    assertThat(unknown).isEmpty();
  }

  @Test
  @DisplayName("every file that a page for users names exists")
  void files() throws IOException {
    for (var page : UserPages.all()) {
      assertThat(matches(FILE, Files.readString(page)))
          .describedAs(page.toString())
          .allSatisfy(name -> assertThat(Path.of(name)).exists());
    }
  }

  @Test
  @DisplayName("monitoring.md names every metric of the code and no others")
  void metrics() throws IOException {
    var meters = Arrays.stream(RaftMeter.values()).map(RaftMeter::meterName).toList();
    assertThat(codeSpans(METRICS).filter(name -> METER.matcher(name).matches()).distinct())
        .containsExactlyInAnyOrderElementsOf(meters);
  }

  private static Stream<String> captures(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(found -> found.group(1));
  }

  /** The addresses of all sections, in the repository that pom.xml names. */
  private static List<String> sectionUrls() throws IOException {
    var pom = Files.readString(Path.of("pom.xml"));
    var repository = captures("<url>(.+)</url>", pom).findFirst().orElseThrow();
    var urls = new ArrayList<String>();
    for (var page : UserPages.all()) {
      var url = repository + "/blob/main/" + page;
      captures("(?m)^##+ (.+)$", Files.readString(page))
          .map(heading -> heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", ""))
          .forEach(heading -> urls.add(url + "#" + heading.replace(' ', '-')));
    }
    return urls;
  }

  @Test
  @DisplayName("every alert links to a section of a page for users")
  void runbooks() throws IOException {
    var sections = sectionUrls();
    var alerts = Stream.of(Files.readString(AlertsTest.RULES).split("- alert: ")).skip(1);
    assertThat(alerts)
        .isNotEmpty()
        .allSatisfy(alert ->
            assertThat(captures("runbook_url: (\\S+)", alert)).singleElement().isIn(sections));
  }

  private static boolean mayNeedAction(Class<?> event) {
    return Arrays.stream(event.getDeclaredMethods())
        .anyMatch(method -> method.getName().equals("isWarning"));
  }

  @Test
  @DisplayName("failures.md lists every event that may need an operator's action")
  void events() throws IOException {
    var events =
        Arrays.stream(RaftEvent.class.getPermittedSubclasses())
            .filter(DocumentsTest::mayNeedAction)
            .map(Class::getSimpleName)
            .collect(Collectors.toSet());
    assertThat(events).hasSizeGreaterThan(5);
    assertThat(codeSpans(PAGES.resolve("failures.md"))).containsAll(events);
  }
}
