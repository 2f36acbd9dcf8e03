package io.pekkoraft.tool.cli;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.ops.adminapi.GroupApi.AddressChanged;
import io.pekkoraft.internal.ops.adminapi.GroupApi.AddressRequest;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@NullMarked
@Command(
    name = "set-address",
    description = {
      "Tells a plain group that the node of a peer has another address.",
      "Stop the peer first, and send the command to the node of another peer."
    })
final class SetAddressCommand extends CtlCommand.GroupSubcommand {
  private static final Duration TIMEOUT = Duration.ofSeconds(75);

  @Parameters(index = "0", paramLabel = "PEER", description = "The id of the peer, such as n3.")
  private String peer = "";

  @Parameters(
      index = "1",
      paramLabel = "ADDRESS",
      description = "The new address, such as raft://shop@10.0.0.7:7401.")
  private String address = "";

  @Override
  public Integer call() {
    var request = new AddressRequest(PeerId.of(peer), address);
    var changed =
        ctl.endpoints(TIMEOUT)
            .post(inGroup("/raft/address"), request, AddressChanged.class)
            .value();
    return ctl.show(
        changed,
        () ->
            ctl.println(
                "The nodes of "
                    + changed.storedBy()
                    + " have stored the new address of "
                    + peer
                    + ". Other members and clients learn it from them."));
  }
}
