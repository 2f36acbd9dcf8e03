package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.tool.demo.TicketOffice.Buy;
import io.pekkoraft.tool.demo.TicketOffice.Cancel;
import io.pekkoraft.tool.demo.TicketOffice.Free;
import io.pekkoraft.tool.demo.TicketOffice.SeatCancelled;
import io.pekkoraft.tool.demo.TicketOffice.SeatSold;
import io.pekkoraft.tool.demo.TicketOffice.Show;
import io.pekkoraft.tool.demo.TicketOffice.Sold;
import io.pekkoraft.tool.demo.TicketOffice.Taken;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SeatRulesTest {
  private static final Show A1_SOLD_TO_ANN = new Show(Map.of("A1", "ann"));

  private static Buy buy(String seat, String customer) {
    return new Buy(seat, customer, null);
  }

  private static Cancel cancel(String seat, String customer) {
    return new Cancel(seat, customer, null);
  }

  @Test
  @DisplayName("a free seat can be sold")
  void sellsFreeSeat() {
    var sale = SeatRules.buy(SeatRules.EMPTY, buy("A1", "ann"));
    assertThat(sale.events()).containsExactly(new SeatSold("A1", "ann"));
    assertThat(sale.reply()).isEqualTo(new Sold("A1", "ann"));
    assertThat(SeatRules.onSold(SeatRules.EMPTY, new SeatSold("A1", "ann")))
        .isEqualTo(A1_SOLD_TO_ANN);
  }

  @Test
  @DisplayName("a sold seat can't be sold to another customer")
  void refusesSoldSeat() {
    var refused = SeatRules.buy(A1_SOLD_TO_ANN, buy("A1", "bob"));
    assertThat(refused.events()).isEmpty();
    assertThat(refused.reply()).isEqualTo(new Taken("A1", "ann"));
  }

  @Test
  @DisplayName("only the customer who holds a seat can cancel it")
  void cancels() {
    assertThat(SeatRules.cancel(A1_SOLD_TO_ANN, cancel("A1", "bob")).events()).isEmpty();
    var cancelled = SeatRules.cancel(A1_SOLD_TO_ANN, cancel("A1", "ann"));
    assertThat(cancelled.events()).containsExactly(new SeatCancelled("A1"));
    assertThat(cancelled.reply()).isEqualTo(new Free("A1"));
    assertThat(SeatRules.onCancelled(A1_SOLD_TO_ANN, new SeatCancelled("A1")))
        .isEqualTo(SeatRules.EMPTY);
  }

  @Test
  @DisplayName("a repeated command changes nothing and gets the same reply")
  void repeated() {
    var again = SeatRules.buy(A1_SOLD_TO_ANN, buy("A1", "ann"));
    assertThat(again.events()).isEmpty();
    assertThat(again.reply()).isEqualTo(new Sold("A1", "ann"));
    var free = SeatRules.cancel(SeatRules.EMPTY, cancel("A1", "ann"));
    assertThat(free.events()).isEmpty();
    assertThat(free.reply()).isEqualTo(new Free("A1"));
  }
}
