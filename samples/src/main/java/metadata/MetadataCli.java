package metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Keys;
import io.pekkoraft.Notification;
import io.pekkoraft.javadsl.RaftClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import metadata.Protocol.Changed;
import metadata.Protocol.Compare;
import metadata.Protocol.Deleted;
import metadata.Protocol.Entry;
import metadata.Protocol.Get;
import metadata.Protocol.Grant;
import metadata.Protocol.Outcome;
import metadata.Protocol.Put;
import metadata.Protocol.Renew;
import metadata.Protocol.Status;
import metadata.Protocol.Transaction;
import metadata.Protocol.Written;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/** A client in a process of its own. It opens no port, and needs the address of only one server. */
public final class MetadataCli {
  private static final String USAGE =
      "Arguments: HOST:PORT[,...] put KEY VALUE | hold KEY VALUE | get KEY | delete KEY"
          + " | list PREFIX | watch PREFIX";
  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(10);

  private final ActorSystem<?> system;
  private final RaftClient client;

  private MetadataCli(ActorSystem<?> system, RaftClient client) {
    this.system = system;
    this.client = client;
  }

  public static void main(String[] args) {
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "client", ConfigFactory.load("metadata-client"));
    int status = 0;
    try {
      if (args.length < 3) {
        throw new IllegalArgumentException(USAGE);
      }
      RaftClient client = RaftClient.connect(system, Protocol.GROUP, List.of(args[0].split(",")));
      try {
        new MetadataCli(system, client).run(args[1], List.of(args).subList(2, args.length));
      } finally {
        join(client.close());
      }
    } catch (RuntimeException e) {
      System.err.println(e.getMessage());
      status = 1;
    }
    System.exit(status);
  }

  private void run(String command, List<String> arguments) {
    if (arguments.size() != (command.equals("put") || command.equals("hold") ? 2 : 1)) {
      throw new IllegalArgumentException(USAGE);
    }
    String key = arguments.getFirst();
    switch (command) {
      case "put" -> apply(Transaction.put(key, arguments.getLast().getBytes(UTF_8)));
      case "hold" -> hold(key, arguments.getLast().getBytes(UTF_8));
      case "delete" -> apply(Transaction.delete(key));
      case "get" ->
          print(
              join(client.read(new Get(key)))
                  .orElseThrow(() -> new IllegalArgumentException(key + " does not exist.")));
      case "list" -> Listing.read(system, client, key).entries().values().forEach(this::print);
      case "watch" -> watch(key);
      default -> throw new IllegalArgumentException(USAGE);
    }
  }

  private void apply(Transaction transaction) {
    Outcome outcome = join(client.propose(transaction));
    if (outcome.status() != Status.APPLIED) {
      throw new IllegalStateException("Nothing was changed: " + outcome.status());
    }
    System.out.println("Revision " + outcome.revision());
  }

  /** Creates a key that exists for as long as this process runs, as in a service registry. */
  private void hold(String key, byte[] value) {
    long lease = join(client.propose(new Grant(TIME_TO_LIVE)));
    apply(
        new Transaction(
            List.of(new Compare(key, Protocol.ABSENT)), List.of(new Put(key, value, lease))));
    Duration interval = TIME_TO_LIVE.dividedBy(4);
    join(
        Source.tick(interval, interval, new Renew(lease))
            .mapAsync(1, client::propose)
            .takeWhile(renewed -> renewed)
            .runWith(Sink.ignore(), system));
    throw new IllegalStateException("The lease of " + key + " has expired.");
  }

  /** Prints the entries and then each change, without a gap between the two. */
  private void watch(String prefix) {
    Listing listing = Listing.read(system, client, prefix);
    listing.entries().values().forEach(this::print);
    join(
        client
            .subscribe(Changed.class, Keys.prefix(prefix), listing.revision())
            .mapConcat(Notification::values)
            .runForeach(this::print, system));
  }

  private void print(Changed change) {
    switch (change) {
      case Written(Entry entry) -> print(entry);
      case Deleted(String key) -> System.out.println(key + " was deleted");
    }
  }

  private void print(Entry entry) {
    String value = new String(entry.value(), UTF_8);
    System.out.println(entry.key() + " = " + value + " (revision " + entry.revision() + ")");
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}
