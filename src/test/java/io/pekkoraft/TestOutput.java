package io.pekkoraft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * A JUnit listener that redirects the output of each test class to a file in {@code
 * target/test-logs}. The console shows only the failures, each with its part of that file, and the
 * durations of slow classes, with a note if such a class may belong to the {@link FullTier}. JUnit
 * discovers this listener through the service loader. The listener does nothing unless {@code
 * -Dtests.quiet=true} is set.
 */
public final class TestOutput implements TestExecutionListener {
  private static final boolean IS_QUIET = Boolean.getBoolean("tests.quiet");
  private static final boolean RUNS_DEFAULT_TIER = !Boolean.getBoolean("tests.full");
  private static final Path DIRECTORY = Path.of("target", "test-logs");
  private static final Duration SLOW = Duration.ofSeconds(3);

  /** Above the few seconds that the first class of a fork needs to load Pekko. */
  private static final Duration TOO_SLOW_FOR_DEFAULT_TIER = Duration.ofSeconds(10);

  /**
   * The labs and each module's real cluster, which the default tier runs however long they take.
   */
  private static final Pattern ALWAYS_RUN =
      Pattern.compile(
          "Lab[A-Z]\\w+|(RaftGroupOverNodes|MachineGroupFailover|KilledLeader|CtlOverNodes)Test");

  private static final int MAX_SHOWN_LINES = 200;

  /** Maven shows the standard error of a fork. Surefire itself uses the standard output. */
  private static final PrintStream CONSOLE =
      new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8);

  private static final Log LOG = new Log();

  private final Map<TestIdentifier, Start> starts = new HashMap<>();

  private record Start(long nanos, long logSize) {}

  @Override
  public void executionStarted(TestIdentifier test) {
    if (!IS_QUIET || test.getParentId().isEmpty()) {
      return;
    }
    outermostClass(test).ifPresent(LOG::open);
    starts.put(test, new Start(System.nanoTime(), LOG.size()));
    System.out.println("--- " + test.getDisplayName());
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    var start = starts.remove(test);
    if (start == null) {
      return;
    }
    if (result.getStatus() == TestExecutionResult.Status.FAILED) {
      showFailure(test, result, LOG.linesFrom(start.logSize()));
    }
    var took = Duration.ofNanos(System.nanoTime() - start.nanos());
    if (took.compareTo(SLOW) >= 0) {
      outermostClass(test).ifPresent(type -> showTime(type, took));
    }
  }

  /** Prints a line on the console, even if the output of the tests goes to files. */
  public static void showOnConsole(String line) {
    CONSOLE.println(line);
  }

  private static void showTime(Class<?> testClass, Duration took) {
    var lacksMark =
        RUNS_DEFAULT_TIER
            && took.compareTo(TOO_SLOW_FOR_DEFAULT_TIER) >= 0
            && !ALWAYS_RUN.matcher(testClass.getSimpleName()).matches();
    CONSOLE.printf(
        "%4d s  %s%s%n",
        took.toSeconds(), testClass.getName(), lacksMark ? " lacks @FullTier" : "");
  }

  private static Optional<Class<?>> outermostClass(TestIdentifier test) {
    return test.getSource()
        .filter(ClassSource.class::isInstance)
        .<Class<?>>map(source -> ((ClassSource) source).getJavaClass())
        .filter(type -> !type.isMemberClass());
  }

  /** Prints one string, so that the lines of other forks don't come in between. */
  private static void showFailure(
      TestIdentifier test, TestExecutionResult result, List<String> logged) {
    var text = new StringWriter();
    var out = new PrintWriter(text);
    out.printf("%nFAILED %s%n%s%n", test.getDisplayName(), test.getUniqueId());
    result.getThrowable().ifPresent(failure -> failure.printStackTrace(out));
    var shown = Math.min(logged.size(), MAX_SHOWN_LINES);
    out.printf("The last %d of its %d lines in %s:%n", shown, logged.size(), LOG.file);
    logged.subList(logged.size() - shown, logged.size()).forEach(out::println);
    CONSOLE.println(text);
  }

  /**
   * One stream for all classes of a fork, because Pekko's and the JDK's loggers keep the stream
   * that they find first.
   */
  private static final class Log extends OutputStream {
    private final PrintStream printer = new PrintStream(this, true, UTF_8);
    private Path file;
    private OutputStream out = nullOutputStream();

    void open(Class<?> testClass) {
      try {
        replace(Files.createDirectories(DIRECTORY).resolve(testClass.getName() + ".log"));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      System.setOut(printer);
      System.setErr(printer);
    }

    private synchronized void replace(Path next) throws IOException {
      out.close();
      file = next;
      out = new FileOutputStream(next.toFile());
    }

    long size() {
      return file.toFile().length();
    }

    List<String> linesFrom(long position) {
      try (var in = Files.newInputStream(file)) {
        in.skipNBytes(position);
        return new String(in.readAllBytes(), UTF_8).lines().toList();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public synchronized void write(int b) throws IOException {
      out.write(b);
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) throws IOException {
      out.write(bytes, offset, length);
    }
  }
}
