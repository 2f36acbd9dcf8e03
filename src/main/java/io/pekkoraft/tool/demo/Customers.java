package io.pekkoraft.tool.demo;

import io.pekkoraft.tool.demo.TicketOffice.Buy;
import io.pekkoraft.tool.demo.TicketOffice.Cancel;
import io.pekkoraft.tool.demo.TicketOffice.Reply;
import io.pekkoraft.tool.demo.TicketOffice.Taken;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Simulated customers, who buy up to 20 seats a second. A customer who chooses the seat of an
 * earlier one has that sale cancelled and chooses again, so the shows stay about half full. They
 * leave row A, and the seats that people have bought, alone.
 */
final class Customers {
  /** Pekko's hash function puts each of these names into another one of the demo's nine shards. */
  static final List<String> SHOWS =
      List.of(
          "hamlet",
          "macbeth",
          "othello",
          "carmen",
          "tosca",
          "aida",
          "tempest",
          "electra",
          "parsifal");

  private static final String NAME_PREFIX = "customer-";
  private static final String ROWS = "BCDEFGHIJ";
  private static final int SEATS_PER_ROW = 10;
  private static final Duration INTERVAL = Duration.ofMillis(50);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private Customers() {}

  /** Sends customers to one show after the other, until the actor system terminates. */
  static void start(ActorSystem<?> system, Shows shows) {
    Source.tick(Duration.ZERO, INTERVAL, Done.done())
        .zipWith(Source.cycle(SHOWS::iterator), (tick, show) -> show)
        .runForeach(show -> buy(shows, show), system);
  }

  private static void buy(Shows shows, String show) {
    var random = ThreadLocalRandom.current();
    var seat =
        ROWS.charAt(random.nextInt(ROWS.length()))
            + String.valueOf(1 + random.nextInt(SEATS_PER_ROW));
    // The name lets an audit tell this sale from the other sales of the seat.
    var customer = NAME_PREFIX + Integer.toHexString(random.nextInt());
    shows
        .<Reply>ask(show, replyTo -> new Buy(seat, customer, replyTo), TIMEOUT)
        .thenAccept(
            reply -> {
              if (reply instanceof Taken taken && taken.customer().startsWith(NAME_PREFIX)) {
                shows
                    .<Reply>ask(
                        show, replyTo -> new Cancel(seat, taken.customer(), replyTo), TIMEOUT)
                    .thenRun(() -> buy(shows, show));
              }
            });
  }
}
