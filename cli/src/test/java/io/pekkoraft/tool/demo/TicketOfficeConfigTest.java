package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.tool.demo.NodeArguments.HostPort;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class TicketOfficeConfigTest {
  @Test
  @DisplayName("node --sharding adds only its arguments and an exit code to the library's includes")
  void runsWhatAnApplicationGets() {
    var arguments =
        new NodeArguments(
            PeerId.of("n1"),
            NodeArguments.parseCluster("n1=a:1,n2=b:1,n3=c:1"),
            new HostPort("a", 0),
            Path.of("unused"),
            Optional.empty(),
            false,
            true);
    var node =
        TicketOfficeConfig.of(arguments, at -> new Address("pekko", "app", at.host(), at.port()));
    var application = ConfigFactory.parseString("include \"pekko-raft\"");

    var differences = ConfigFactory.load(node).entrySet();
    differences.removeAll(ConfigFactory.load(application).entrySet());

    assertThat(differences.stream().map(Map.Entry::getKey))
        .filteredOn(key -> !key.contains("ClusterDowningReason"))
        .containsExactlyInAnyOrder("pekko.cluster.seed-nodes", "pekko-raft.placement.node-name");
  }
}
