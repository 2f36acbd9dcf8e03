package io.pekkoraft;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** Runs a program on the class path of an application that lacks the higher modules. */
public enum ModuleClassPath {
  CORE(
      "pekko-(cluster|distributed-data|http|management|discovery|projection).*|rocksdb.*|micrometer.*"),
  CLUSTER("pekko-(projection|persistence-query).*|rocksdb.*");

  /** Files that identify the jar or the directories of the cluster module. */
  private static final List<String> OF_CLUSTER =
      List.of("pekko-raft-cluster-module.conf", "io/pekkoraft/internal/node/RejoinExtension.class");

  /** Files that identify the jars or directories of the journal and of the command line. */
  private static final List<String> ABOVE_CLUSTER =
      List.of(
          "pekko-raft-persistence-module.conf",
          "io/pekkoraft/internal/store/replica/ReplicaSerializer.class",
          "io/pekkoraft/tool/demo/Demo.class",
          "application.conf",
          "logback.xml");

  private final String omittedJars;

  ModuleClassPath(String omittedJars) {
    this.omittedJars = omittedJars;
  }

  /** Calls {@link IsolatedClassPath#run} with this class path. */
  public String run(Class<? extends Callable<String>> program, Object... arguments)
      throws Exception {
    var entries = new ArrayList<File>();
    for (var entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      var file = new File(entry);
      if (!file.getName().matches(omittedJars) && !isOfHigherModule(file)) {
        entries.add(file);
      }
    }
    return IsolatedClassPath.run(program, _ -> false, entries, arguments);
  }

  private boolean isOfHigherModule(File entry) throws IOException {
    if (!entry.isDirectory() && !entry.getName().startsWith("pekko-raft")) {
      return false;
    }
    try (var loader = new URLClassLoader(new URL[] {entry.toURI().toURL()}, null)) {
      return (this == CORE && OF_CLUSTER.stream().anyMatch(it -> loader.findResource(it) != null))
          || ABOVE_CLUSTER.stream().anyMatch(it -> loader.findResource(it) != null);
    }
  }
}
