package io.pekkoraft.tool.cli;

import static io.pekkoraft.tool.cli.CommandException.requireUsage;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.ops.adminapi.EntityApi;
import io.pekkoraft.internal.ops.adminapi.EntityApi.FindRequest;
import io.pekkoraft.internal.ops.adminapi.EntityApi.FoundPage;
import io.pekkoraft.internal.ops.adminapi.EntityApi.IdsPage;
import io.pekkoraft.internal.ops.adminapi.EntityApi.IdsRequest;
import io.pekkoraft.internal.ops.adminapi.EntityApi.Item;
import io.pekkoraft.internal.ops.adminapi.EntityApi.ItemsPage;
import io.pekkoraft.internal.ops.adminapi.EntityApi.NamespaceNames;
import io.pekkoraft.internal.ops.adminapi.EntityApi.ReadRequest;
import io.pekkoraft.internal.ops.adminapi.EntityApi.ShownPayload;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.client.StoredValues;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The subcommands of {@code ctl} that list the entities in the event store (this library's
 * replicated storage for Pekko Persistence) and print their events, snapshots and durable states.
 * This class also contains the base classes for other commands that work on entities.
 *
 * <p>A namespace separates the persistence ids and tags of one tenant from those of other tenants.
 * The commands use the default namespace unless {@code --namespace} is given.
 */
final class EntityCommands {
  private EntityCommands() {}

  static <T> T post(CtlCommand ctl, String action, Object request, Class<T> result) {
    return ctl.endpoints().post("/raft/entities/" + action, request, result).value();
  }

  /**
   * Returns a stream of the pages of a paginated request. The first page is fetched immediately,
   * and each further page is fetched when the stream needs it.
   *
   * @param fetch fetches the page at a cursor, or the first page if the cursor is empty
   * @param next returns the cursor of the page that follows a given page, or empty for the last
   *     page
   */
  static <P, C> Stream<P> pages(Function<Optional<C>, P> fetch, Function<P, Optional<C>> next) {
    return Stream.iterate(
        fetch.apply(Optional.empty()),
        Objects::nonNull,
        page -> next.apply(page).isPresent() ? fetch.apply(next.apply(page)) : null);
  }

  /**
   * Formats a payload for display. A payload that has a JSON form is shown as the last part of its
   * manifest (usually the simple class name) followed by the JSON, and one that has a text form as
   * that text. For any other payload, the result contains the manifest, the size, and the reason
   * why the payload cannot be shown.
   */
  static String text(ShownPayload payload) {
    var size = ClusterCommands.bytes(payload.size());
    return payload
        .json()
        .map(json -> payload.manifest().replaceFirst(".*[.$]", "") + " " + json)
        .or(payload::text)
        .orElseGet(() ->
            payload.manifest()
                + " ("
                + size
                + ") can't be shown: "
                + payload.unreadable().orElse(""));
  }

  private static void printLine(CtlCommand ctl, Object item, String text) {
    if (ctl.isJson()) {
      ctl.printJson(item);
    } else {
      ctl.println(text);
    }
  }

  @Command(
      name = "namespaces",
      description =
          "Lists the namespaces, except for the default namespace. A namespace holds the entities"
              + " of one tenant.")
  static final class Namespaces extends CtlCommand.Subcommand {
    @Override
    public Integer call() {
      var names = ctl.endpoints().get("/raft/entities/namespaces", NamespaceNames.class).value();
      names.namespaces().forEach(name -> printLine(ctl, name, name));
      if (names.namespaces().isEmpty()) {
        ctl.warn("The store has only the default namespace.");
      }
      return ExitCode.OK;
    }
  }

  /**
   * The base class of the subcommands that work on the entities of one namespace, which {@code
   * --namespace} selects.
   */
  abstract static class InNamespace extends CtlCommand.Subcommand {
    static final String ID_HELP =
        "Persistence id, such as 'Cart|17'. If it begins with a hyphen, put it last, after --.";

    @Option(
        names = {"-n", "--namespace"},
        paramLabel = "NAME",
        description =
            "Uses this namespace instead of the default namespace. `ctl namespaces` lists the"
                + " namespaces.")
    Optional<String> namespace = Optional.empty();

    private long printed;

    /**
     * Returns the persistence id as it is stored, that is, qualified with the selected namespace.
     */
    final String qualified(String id) {
      return Namespace.named(namespace.orElse("")).qualify(id);
    }

    final Stream<String> ids(String prefix) {
      Function<Optional<String>, IdsPage> fetch =
          after -> {
            var request = new IdsRequest(namespace, Optional.of(prefix), after, Optional.empty());
            return post(ctl, "list", request, IdsPage.class);
          };
      return pages(fetch, IdsPage::next).flatMap(page -> page.ids().stream());
    }

    final void print(Object item, String text) {
      printLine(ctl, item, text);
      printed++;
    }

    /**
     * Prints an event, snapshot or durable state on one line. Without {@code --json}, column
     * headings precede the first item if standard input and output are both connected to a
     * terminal.
     */
    final void printItem(Item item, boolean withId) {
      if (printed == 0 && StandardOutput.isTerminal() && !ctl.isJson()) {
        ctl.println(columns("NUMBER", "TIME", withId ? "ID AND VALUE" : "VALUE"));
      }
      var number = item.sequenceNr().or(item::revision).orElseThrow();
      var id = withId ? item.id() + "  " : "";
      var tags = item.tags().isEmpty() ? "" : "  tags: " + String.join(", ", item.tags());
      print(item, columns(number, item.timestamp(), id + text(item.payload()) + tags));
    }

    private static String columns(Object number, Object time, String value) {
      return String.format(Locale.ROOT, "%-6s  %-24s  %s", number, time, value);
    }

    /**
     * Prints an explanation on standard error if the command has printed no result.
     *
     * @param missing what the namespace does not contain, such as "entities"
     * @param advice the commands that the user could try instead
     * @return {@link ExitCode#OK}, because an empty result is not a failure
     */
    final int explainIfEmpty(String missing, String advice) {
      if (printed == 0) {
        var place = namespace.map("Namespace "::concat).orElse("The default namespace");
        ctl.warn(place + " has no " + missing + ". See also " + advice + ".");
      }
      return ExitCode.OK;
    }
  }

  /**
   * A base class for subcommands that work on a single entity, whose persistence id is the first
   * argument.
   */
  abstract static class OfEntity extends InNamespace {
    @Parameters(index = "0", paramLabel = "ID", description = ID_HELP)
    String id;

    /**
     * Returns the name of the entity for messages: the persistence id, and the namespace if one was
     * given.
     */
    final String name() {
      return id + namespace.map(" in namespace "::concat).orElse("");
    }

    final Stream<Item> items(String action) {
      Function<Optional<Long>, ItemsPage> fetch =
          from ->
              post(
                  ctl,
                  action,
                  new ReadRequest(namespace, id, from, Optional.empty()),
                  ItemsPage.class);
      return pages(fetch, ItemsPage::next).flatMap(page -> page.items().stream());
    }
  }

  /**
   * A picocli mixin for the option {@code --limit}, which limits the number of lines that a listing
   * prints.
   */
  static final class Limit {
    @Option(
        names = "--limit",
        paramLabel = "LINES",
        description = "The maximum number of lines to print.")
    private long lines = Long.MAX_VALUE;

    long lines() {
      requireUsage(lines > 0, "--limit must be at least 1.");
      return lines;
    }

    Optional<Integer> pageSize() {
      return Optional.of((int) Math.min(lines(), EntityApi.PAGE_SIZE));
    }
  }

  @Command(
      name = "entities",
      description = "Lists persistence ids, one on each line, in no particular order.")
  static final class Entities extends InNamespace {
    @Option(
        names = "--prefix",
        paramLabel = "PREFIX",
        description =
            "Lists only the persistence ids with this prefix, such as 'Cart|' for an entity type.")
    private String prefix = "";

    @Option(
        names = "--count",
        description = "Prints only the number of ids. The command still has to read all of them.")
    private boolean counts;

    @Mixin private Limit limit;

    @Override
    public Integer call() {
      var ids = ids(prefix).limit(limit.lines());
      var lines = counts ? Stream.of(ids.count()) : ids;
      lines.forEach(line -> print(line, line.toString()));
      return explainIfEmpty(prefix.isEmpty() ? "entities" : "such entities", "`ctl namespaces`");
    }
  }

  @Command(name = "snapshots", description = "Prints the snapshots of an entity, the newest first.")
  static final class Snapshots extends OfEntity {
    @Mixin private Limit limit;

    @Override
    public Integer call() {
      items("snapshots").limit(limit.lines()).forEach(item -> printItem(item, false));
      return explainIfEmpty("snapshot of " + id, "`ctl events` and `ctl entities`");
    }
  }

  @Command(name = "state", description = "Prints the durable state of an entity, and its revision.")
  static final class State extends OfEntity {
    @Override
    public Integer call() {
      items("state").forEach(item -> printItem(item, false));
      return explainIfEmpty("durable state of " + id, "`ctl events` and `ctl entities`");
    }
  }

  @Command(
      name = "events",
      description = {
        "Prints the events of an entity, of a tag or of a time range, one on each line.",
        "With --json, each line also has the offset, and the serialized event in base64."
      })
  static final class Events extends InNamespace {
    private static final long FOLLOW_INTERVAL_MILLIS = 250;

    @Parameters(arity = "0..1", paramLabel = "ID", description = ID_HELP)
    private String id;

    @Option(
        names = "--from",
        paramLabel = "NUMBER",
        description =
            "The sequence number of the entity's first event to print. Requires an ID. Default: 1.")
    private Optional<Long> from = Optional.empty();

    @Option(
        names = "--time",
        paramLabel = "TIME",
        converter = ArchiveCommands.Time.class,
        description =
            "Reads the entity from the archive (the continuous backup), as it was at this time."
                + " Requires an ID.")
    private Instant time;

    @Option(names = "--tag", paramLabel = "TAG", description = "Only events with this tag.")
    private Optional<String> tag = Optional.empty();

    @Option(
        names = "--since",
        paramLabel = "TIME",
        converter = ArchiveCommands.Time.class,
        description = "Only events from this time on, such as 2027-01-31T14:05:00Z.")
    private Optional<Instant> since = Optional.empty();

    @Option(
        names = "--until",
        paramLabel = "TIME",
        converter = ArchiveCommands.Time.class,
        description = "Only events before this time.")
    private Optional<Instant> until = Optional.empty();

    @Option(
        names = {"-f", "--follow"},
        description =
            "Keeps printing new events until you press Ctrl-C. If no node answers, the command"
                + " keeps retrying.")
    private boolean follows;

    @Mixin private Limit limit;
    @Mixin private ClusterArchive archive;
    @Mixin private ScratchDirectory scratch;
    @Mixin private ProgressBar progress;

    /**
     * The position at which a search by tag or time continues, or empty at the start of the search.
     * The value is an offset in the order of all writes to the event store, and the search returns
     * only events after that offset.
     */
    private Optional<String> afterOffset = Optional.empty();

    private long linesLeft;

    @Override
    public Integer call() throws InterruptedException {
      var isSearch = tag.isPresent() || since.isPresent() || until.isPresent();
      requireUsage(
          isSearch == (id == null), "Give either an ID, or any of --tag, --since and --until.");
      requireUsage(!isSearch || from.isEmpty() && time == null, "--from and --time need an ID.");
      requireUsage(
          !follows || time == null && until.isEmpty(),
          "--follow cannot be combined with --time or --until.");
      linesLeft = limit.lines();
      printNewEvents();
      if (follows) {
        follow();
      }
      return isSearch
          ? explainIfEmpty("matching events", "`ctl namespaces`")
          : explainIfEmpty(
              (from.isEmpty() ? "events of " : "matching events of ") + id,
              "`ctl state`, `ctl snapshots` and `ctl entities`");
    }

    private void follow() throws InterruptedException {
      var isFailing = false;
      while (linesLeft > 0) {
        ctl.out().flush();
        TimeUnit.MILLISECONDS.sleep(FOLLOW_INTERVAL_MILLIS);
        try {
          printNewEvents();
          isFailing = false;
        } catch (CommandException failure) {
          if (failure.exitCode() == ExitCode.NO_OUTPUT) {
            throw failure;
          }
          if (!isFailing) {
            ctl.warn("The events can't be read now; trying again. ", failure);
          }
          isFailing = true;
        }
      }
    }

    private ItemsPage read(Optional<Long> next) {
      var first = next.or(() -> from);
      var request = new ReadRequest(namespace, id, first, limit.pageSize());
      return post(ctl, "events", request, ItemsPage.class);
    }

    private Stream<List<Item>> archivedPages() {
      var entity = archive.entity(ctl, scratch, progress, qualified(id), time);
      Function<Optional<Long>, EventPage> read =
          next -> entity.events(next.or(() -> from).orElse(1L), EntityApi.PAGE_SIZE);
      return pages(
              read,
              page -> Optional.of(page).filter(EventPage::hasMore).map(EventPage::nextSequenceNr))
          .map(page -> StoredValues.events(id, page).stream().map(ArchivedEvents::itemOf).toList());
    }

    private FoundPage find(Optional<String> next) {
      // Flush the events found so far, because the search may next read many pages without a match.
      ctl.out().flush();
      afterOffset = next.or(() -> afterOffset);
      var request = new FindRequest(namespace, tag, since, until, afterOffset, limit.pageSize());
      return post(ctl, "find", request, FoundPage.class);
    }

    private void printNewEvents() {
      var pages =
          id == null
              ? pages(this::find, FoundPage::next).map(FoundPage::items)
              : time != null
                  ? archivedPages()
                  : pages(this::read, ItemsPage::next).map(ItemsPage::items);
      pages.flatMap(List::stream).limit(linesLeft).forEach(this::printEvent);
    }

    private void printEvent(Item event) {
      printItem(event, id == null);
      linesLeft--;
      from = event.sequenceNr().map(number -> number + 1);
      afterOffset = event.offset();
    }
  }
}
