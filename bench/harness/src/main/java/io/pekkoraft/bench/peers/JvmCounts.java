package io.pekkoraft.bench.peers;

import com.sun.management.ThreadMXBean;
import io.pekkoraft.bench.results.Measurement;
import io.pekkoraft.bench.results.Metric;
import java.lang.management.ManagementFactory;
import javax.management.JMException;
import javax.management.ObjectName;

/** What this JVM has done since its start. */
final class JvmCounts {
  private JvmCounts() {}

  static long allocatedBytes() {
    return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getTotalThreadAllocatedBytes();
  }

  /** The call itself loads hundreds of classes, so only the first result is meaningful. */
  static Measurement classesAndCompilations() throws JMException {
    var classes = ManagementFactory.getClassLoadingMXBean().getTotalLoadedClassCount();
    var methods =
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "compilerCodelist",
                null,
                null);
    // A line starts with the number of its compilation, so the highest also counts discarded code.
    var compilations =
        methods
            .toString()
            .lines()
            .mapToLong(line -> Long.parseLong(line, 0, line.indexOf(' '), 10))
            .max()
            .orElse(0);
    return new Measurement()
        .with(Metric.CLASSES, (double) classes)
        .with(Metric.COMPILATIONS, (double) compilations);
  }
}
