package io.pekkoraft.tool.demo;

import io.pekkoraft.tool.demo.TicketOffice.Buy;
import io.pekkoraft.tool.demo.TicketOffice.Cancel;
import io.pekkoraft.tool.demo.TicketOffice.Event;
import io.pekkoraft.tool.demo.TicketOffice.Free;
import io.pekkoraft.tool.demo.TicketOffice.Reply;
import io.pekkoraft.tool.demo.TicketOffice.SeatCancelled;
import io.pekkoraft.tool.demo.TicketOffice.SeatSold;
import io.pekkoraft.tool.demo.TicketOffice.Show;
import io.pekkoraft.tool.demo.TicketOffice.Sold;
import io.pekkoraft.tool.demo.TicketOffice.Taken;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The rules for selling and cancelling the seats of a show, as pure functions. The {@link
 * TicketOffice} entity calls them from its command handler and its event handler.
 */
final class SeatRules {
  static final Show EMPTY = new Show(Map.of());

  private SeatRules() {}

  /**
   * The outcome of a command.
   *
   * @param events the events to persist, or an empty list if the command changes nothing
   * @param reply the reply to send after the events have been persisted
   */
  record Decision(List<Event> events, Reply reply) {
    private static Decision of(Event event, Reply reply) {
      return new Decision(List.of(event), reply);
    }

    private static Decision unchanged(Reply reply) {
      return new Decision(List.of(), reply);
    }
  }

  static Decision buy(Show show, Buy command) {
    var holder = show.taken().get(command.seat());
    var sold = new Sold(command.seat(), command.customer());
    if (holder == null) {
      return Decision.of(new SeatSold(command.seat(), command.customer()), sold);
    }
    return Decision.unchanged(
        holder.equals(command.customer()) ? sold : new Taken(command.seat(), holder));
  }

  static Decision cancel(Show show, Cancel command) {
    var holder = show.taken().get(command.seat());
    if (holder == null) {
      return Decision.unchanged(new Free(command.seat()));
    }
    return holder.equals(command.customer())
        ? Decision.of(new SeatCancelled(command.seat()), new Free(command.seat()))
        : Decision.unchanged(new Taken(command.seat(), holder));
  }

  static Show onSold(Show show, SeatSold event) {
    var next = new TreeMap<>(show.taken());
    next.put(event.seat(), event.customer());
    return new Show(next);
  }

  static Show onCancelled(Show show, SeatCancelled event) {
    var next = new TreeMap<>(show.taken());
    next.remove(event.seat());
    return new Show(next);
  }
}
