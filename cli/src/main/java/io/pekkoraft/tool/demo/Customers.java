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
 * Generates load for the ticket office demo, by simulating 20 customers per second, each of whom
 * tries to buy a random seat.
 *
 * <p>If a customer chooses a seat that another simulated customer has bought, the earlier sale is
 * cancelled and the customer chooses again, so the shows stay about half full. Simulated customers
 * leave row A to the real users of the demo's web page, and do not cancel the sales that were made
 * on that page.
 */
final class Customers {
  /**
   * The names of the shows. They were chosen so that Pekko's hash function assigns each show to a
   * different one of the demo's nine shards.
   */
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

  /**
   * Starts to send customers to each show in turn. The customers keep arriving until the actor
   * system terminates.
   */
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
    // Use a random customer name. After a failover, the demo looks for confirmed sales in the
    // journal (see SalesLedger), and the name distinguishes this sale from other sales of the same
    // seat.
    var customer = NAME_PREFIX + Integer.toHexString(random.nextInt());
    shows
        .<Reply>ask(show, replyTo -> new Buy(seat, customer, replyTo), TIMEOUT)
        .thenAccept(reply -> {
          if (reply instanceof Taken taken && taken.customer().startsWith(NAME_PREFIX)) {
            shows
                .<Reply>ask(show, replyTo -> new Cancel(seat, taken.customer(), replyTo), TIMEOUT)
                .thenRun(() -> buy(shows, show));
          }
        });
  }
}
