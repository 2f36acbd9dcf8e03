package io.pekkoraft.bench.cluster;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A system to measure: a Raft implementation with its configuration.
 *
 * @param name the name in options and results
 * @param module the directory of the Maven module that contains it
 * @param peerClass the name of its {@link io.pekkoraft.bench.peers.RaftPeer}, without the package
 * @param peers the number of peers in a group
 * @param sharesProcess whether all peers run in one process
 * @param properties the system properties of its processes
 * @param maxHeap the largest heap of each process, as in {@code -Xmx}
 */
public record RaftSystem(
    String name,
    String module,
    String peerClass,
    int peers,
    boolean sharesProcess,
    Map<String, String> properties,
    String maxHeap) {
  private static final String OWN_MODULE = "pekko-raft";

  /** The system property with the configuration files of our library, separated by commas. */
  private static final String CONFIG = "bench.config";

  /** Our library over its own TCP connections, with a process for each peer. */
  public static final RaftSystem PEKKO_RAFT = system(OWN_MODULE, "PekkoRaftPeer");

  /** With raw bytes as commands and callbacks on the leader's thread, like the other systems. */
  public static final RaftSystem PEKKO_RAFT_TUNED =
      PEKKO_RAFT.withProperty("bench.tuned", "true").withName("pekko-raft-tuned");

  public static final RaftSystem SOFAJRAFT = system("sofajraft", "SofaJRaftPeer");
  public static final RaftSystem JGROUPS_RAFT = system("jgroups-raft", "JGroupsRaftPeer");
  public static final RaftSystem MICRORAFT = system("microraft", "MicroRaftPeer");
  public static final RaftSystem RATIS = system("ratis", "RatisPeer");
  public static final RaftSystem ETCD = system("etcd", "EtcdPeer");
  public static final RaftSystem AERON = system("aeron", "AeronPeer");

  /** Our library with a state machine that can start timers and publish values. */
  public static final RaftSystem BYSTANDERS = system(OWN_MODULE, "BystandersPeer");

  /** Our library with the accounts of the guide, and etcd with a key for each account. */
  public static final RaftSystem ACCOUNTS = system(OWN_MODULE, "AccountsPeer");

  public static final RaftSystem ETCD_ACCOUNTS = system(ETCD.module, "EtcdAccountsPeer");

  /** The sample metadata service, whose servers and client are separate processes. */
  public static final RaftSystem METADATA = system(OWN_MODULE, "MetadataPeer");

  /** Our library and etcd as lock services: a command takes the one lock and releases it. */
  public static final List<RaftSystem> LOCKS =
      List.of(system(OWN_MODULE, "PekkoRaftLockPeer"), system(ETCD.module, "EtcdLockPeer"));

  /** The systems that can be compared, our library first. */
  private static final List<RaftSystem> ALL =
      List.of(
          PEKKO_RAFT,
          PEKKO_RAFT_TUNED,
          system(OWN_MODULE, "PekkoRaftOneJvmPeer")
              .withName("pekko-raft-one-jvm")
              .withSharedProcess(),
          SOFAJRAFT,
          JGROUPS_RAFT,
          MICRORAFT,
          RATIS,
          ETCD,
          AERON);

  /** A system with the name of its module. */
  private static RaftSystem system(String module, String peerClass) {
    return new RaftSystem(module, module, peerClass, 3, false, Map.of(), "2g");
  }

  /**
   * The system with this name.
   *
   * @param name one of {@link #names}, {@code pekko-raft:FILE} for our library with the settings of
   *     this file, or {@code pekko-raft@DIRECTORY} for the version of another checkout
   */
  public static RaftSystem named(String name) {
    if (name.startsWith(PEKKO_RAFT.name + ":")) {
      var file = Path.of(name.substring(PEKKO_RAFT.name.length() + 1)).toAbsolutePath();
      if (!Files.isReadable(file)) {
        throw new IllegalArgumentException("Can't read the configuration file " + file);
      }
      return PEKKO_RAFT.withConfig(file.toString()).withName(name);
    }
    if (name.startsWith(PEKKO_RAFT.name + "@")) {
      var checkout = Path.of(name.substring(PEKKO_RAFT.name.length() + 1)).toAbsolutePath();
      var module = checkout.resolve("bench").resolve(OWN_MODULE);
      if (!Files.exists(module.resolve("target/classpath.txt"))) {
        throw new IllegalArgumentException(
            "The benchmarks of " + checkout + " are not built. Run bench/run --help there.");
      }
      return system(module.toString(), PEKKO_RAFT.peerClass)
          .withName(PEKKO_RAFT.name + "@" + checkout.getFileName());
    }
    return ALL.stream()
        .filter(system -> system.name.equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "Unknown system "
                    + name
                    + "; known are "
                    + String.join(", ", names())
                    + ", pekko-raft:FILE with a configuration file, and pekko-raft@DIRECTORY"
                    + " with another checkout"));
  }

  public static List<String> names() {
    return ALL.stream().map(RaftSystem::name).collect(Collectors.toList());
  }

  /** Whether this is our library, in any configuration. */
  public boolean isOurs() {
    return module.equals(OWN_MODULE);
  }

  /** The name without characters that a file name can't have. */
  String fileName() {
    return name.replaceAll("[^a-zA-Z0-9.-]+", "-");
  }

  public int processes() {
    return sharesProcess ? 1 : peers;
  }

  public RaftSystem withName(String newName) {
    return new RaftSystem(newName, module, peerClass, peers, sharesProcess, properties, maxHeap);
  }

  public RaftSystem withPeers(int count) {
    return new RaftSystem(name, module, peerClass, count, sharesProcess, properties, maxHeap);
  }

  public RaftSystem withMaxHeap(String size) {
    return new RaftSystem(name, module, peerClass, peers, sharesProcess, properties, size);
  }

  private RaftSystem withSharedProcess() {
    return new RaftSystem(name, module, peerClass, peers, true, properties, maxHeap);
  }

  public RaftSystem withProperty(String key, String value) {
    var all = new TreeMap<>(properties);
    all.put(key, value);
    return new RaftSystem(name, module, peerClass, peers, sharesProcess, all, maxHeap);
  }

  /**
   * Adds settings to those of our library.
   *
   * @param config the path of a file, or the name of a resource of the module
   */
  public RaftSystem withConfig(String config) {
    var others = properties.get(CONFIG);
    return withProperty(CONFIG, others == null ? config : config + "," + others);
  }
}
