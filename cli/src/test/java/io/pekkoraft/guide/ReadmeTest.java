package io.pekkoraft.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.pekkoraft.FullTier;
import io.pekkoraft.UserPages;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/**
 * Checks the Java examples in README.md and docs/journal/README.md. The test compiles each code
 * block as a source file, without adding anything, and runs it in a JVM.
 */
@FullTier
class ReadmeTest {
  private static final Path README = Path.of("README.md");
  private static final Path JOURNAL_README = Path.of("docs/journal/README.md");
  private static final String CLASS_PATH = System.getProperty("java.class.path");
  private static final Pattern CLASS_NAME = Pattern.compile("class (\\w+)");

  @TempDir static Path classes;
  @TempDir Path directory;

  @BeforeAll
  static void compile() throws IOException {
    var arguments = new ArrayList<>(List.of("-proc:none", "-cp", CLASS_PATH));
    var blocks = new ArrayList<>(UserPages.codeBlocks(README, "java"));
    blocks.addAll(UserPages.codeBlocks(JOURNAL_README, "java"));
    for (var block : blocks) {
      var name = CLASS_NAME.matcher(block).results().findFirst();
      assertThat(name).as("the class of %s", block).isPresent();
      arguments.add(
          Files.writeString(classes.resolve(name.get().group(1) + ".java"), block).toString());
    }
    var errors = new ByteArrayOutputStream();
    var exitCode =
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, errors, arguments.toArray(String[]::new));
    assertThat(exitCode).as(errors.toString(UTF_8)).isZero();
  }

  @Test
  @DisplayName("the README has no example but those that run here")
  void examples() {
    assertThat(classes.toFile().list((parent, name) -> name.endsWith(".java")))
        .containsExactlyInAnyOrder("Seat.java", "PeerTest.java", "Shop.java");
  }

  @Test
  @DisplayName("the seat's timer ends the reservation, also in a second run on the same data")
  void seat() throws Exception {
    assertPromisedLine(README, run("Seat", ""), "Ada's reservation has expired");
    assertPromisedLine(README, run("Seat", ""), "Ada's reservation has expired");
  }

  @Test
  @DisplayName("the test with a probe passes")
  void probe() throws Exception {
    assertThat(run(PeerTestRunner.class.getName(), "")).contains("Passed: 1");
  }

  @Test
  @DisplayName("with the printed settings, the shop finds its bestseller in the view")
  void shop() throws Exception {
    var settings = UserPages.codeBlocks(JOURNAL_README, "hocon").get(0);
    assertPromisedLine(JOURNAL_README, run("Shop", settings), "Bestseller: tea, 7 units");
  }

  private static void assertPromisedLine(Path page, List<String> output, String line)
      throws IOException {
    assertThat(output).contains(line);
    assertThat(Files.readString(page)).contains("`" + line + "`");
  }

  /** Returns the lines that the program has printed. It must end by itself. */
  private List<String> run(String mainClass, String settings) throws Exception {
    var output = directory.resolve("output");
    var process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Dconfig.file="
                    + Files.writeString(directory.resolve("application.conf"), settings),
                // Long timeouts, because other tests may keep the machine busy.
                "-Dpekko-raft.client.timeout=60s",
                "-Dpekko-raft.election-timeout.min=3s",
                "-Dpekko-raft.election-timeout.max=6s",
                "-Dpekko-raft.leadership.disk-timeout=60s",
                "-Dpekko.actor.testkit.typed.system-shutdown-default=60s",
                "-cp",
                classes + File.pathSeparator + CLASS_PATH,
                mainClass)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor(3, TimeUnit.MINUTES)).as(Files.readString(output)).isTrue();
      assertThat(process.exitValue()).as(Files.readString(output)).isZero();
      return Files.readAllLines(output);
    } finally {
      process.destroyForcibly();
    }
  }

  /** Runs the README's test with JUnit, without the listeners of this build. */
  static final class PeerTestRunner {
    public static void main(String[] args) {
      var request =
          LauncherDiscoveryRequestBuilder.request()
              .selectors(selectClass("PeerTest"))
              .enableImplicitConfigurationParameters(false)
              .build();
      var config =
          LauncherConfig.builder().enableTestExecutionListenerAutoRegistration(false).build();
      var results = new SummaryGeneratingListener();
      LauncherFactory.create(config).execute(request, results);
      results.getSummary().getFailures().forEach(it -> it.getException().printStackTrace());
      System.out.println("Passed: " + results.getSummary().getTestsSucceededCount());
      // Test runners do so, too. Under ManualTime, the threads of Pekko's dispatchers stay.
      System.exit(0);
    }
  }
}
