package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.tool.migration.PassRunner;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * A picocli mixin that draws a progress bar on standard error. The bar is shown only if the command
 * runs on a terminal, or if the option {@code --progress} is given.
 */
final class ProgressBar implements PassRunner.Progress {
  private static final int BAR_WIDTH = 30;
  private static final int MIB = 1 << 20;
  static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(5);

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Option(names = "--progress", description = "Shows a progress bar even without a terminal.")
  private boolean isForced;

  private String shown = "";
  private String pass = "";
  private long steps;
  private long completedSteps;
  private volatile boolean isCancelled;

  boolean isShown() {
    return isForced || StandardOutput.isTerminal();
  }

  /**
   * Draws the bar with the given progress, followed by a short text. Nothing is drawn unless {@link
   * #isShown} is true.
   *
   * @param fraction the completed part of the work, from 0 to 1
   */
  void show(double fraction, String text) {
    var filled = (int) (BAR_WIDTH * fraction);
    var bar = "#".repeat(filled) + " ".repeat(BAR_WIDTH - filled);
    draw(String.format(Locale.ROOT, "[%s] %3d %%  %-28.28s", bar, (int) (100 * fraction), text));
  }

  private void draw(String line) {
    if (isShown() && !line.equals(shown)) {
      var text = line.isEmpty() ? " ".repeat(shown.length()) + "\r" : line;
      spec.commandLine().getErr().append('\r').append(text).flush();
      shown = line;
    }
  }

  @Override
  public void begin(String newPass, long ids) {
    pass = newPass;
    steps = ids;
    completedSteps = 0;
    show(0, pass);
  }

  @Override
  public void advance() {
    completedSteps++;
    if (100 * completedSteps / steps > 100 * (completedSteps - 1) / steps) {
      show((double) completedSteps / steps, pass);
    }
  }

  /** Erases the bar from the terminal. */
  @Override
  public void end() {
    draw("");
  }

  /**
   * Runs an operation, such as a backup or a restore, and shows its progress. This method passes a
   * listener to the operation, through which the operation reports its progress.
   *
   * <p>After Ctrl-C, the listener throws a {@link CancellationException} to abort the operation. A
   * shutdown hook delays the exit of the JVM by up to {@link #CLEANUP_TIMEOUT}, so that the
   * operation can clean up.
   */
  <T> T of(Function<Consumer<BackupProgress>, T> operation) {
    var ended = new CompletableFuture<Void>();
    var hook = new Thread(() -> cancel(ended));
    Runtime.getRuntime().addShutdownHook(hook);
    try {
      return operation.apply(this::show);
    } finally {
      end();
      ended.complete(null);
      if (!isCancelled) {
        Runtime.getRuntime().removeShutdownHook(hook);
      }
    }
  }

  private void cancel(CompletableFuture<Void> ended) {
    isCancelled = true;
    ended.completeOnTimeout(null, CLEANUP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
  }

  boolean isCancelled() {
    return isCancelled;
  }

  private void show(BackupProgress progress) {
    if (isCancelled) {
      throw new CancellationException("The command was interrupted.");
    }
    var mib = progress.bytes() / MIB;
    show(progress.fraction(), mib == 0 ? "" : mib + " MiB");
  }
}
