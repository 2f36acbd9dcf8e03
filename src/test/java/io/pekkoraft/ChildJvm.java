package io.pekkoraft;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the command lines for the JVMs that tests start. The JVM options are tuned for fast
 * startup rather than for throughput.
 */
public final class ChildJvm {
  public static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();

  private static final List<String> OPTIONS =
      List.of(
          "--enable-native-access=ALL-UNNAMED",
          "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED", // For Artery in Pekko 2.
          // The property, unlike the option, is also accepted by the older Java of Cassandra.
          "-Dsun.misc.unsafe.memory.access=allow",
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          "-XX:MetaspaceSize=128m",
          "-XX:+IgnoreUnrecognizedVMOptions",
          "-XX:+UseTransparentHugePages",
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-BytecodeVerificationRemote",
          "-XX:-UsePerfData");

  private ChildJvm() {}

  /** Returns a modifiable command. An option among the arguments overrides those of this class. */
  public static List<String> command(String... arguments) {
    var command = new ArrayList<>(List.of(JAVA));
    command.addAll(OPTIONS);
    command.addAll(TestMatrix.jvmOptions());
    command.addAll(List.of(arguments));
    return command;
  }

  public static ProcessBuilder process(String... arguments) {
    return new ProcessBuilder(command(arguments));
  }
}
