package io.pekkoraft.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.ModuleClassPath;
import java.util.concurrent.Callable;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests an application that has the cluster module, but not the journal module. */
@FullTier
class ClusterModuleTest {
  @Test
  @DisplayName("the include for the journal does not start a cluster without the journal")
  void missingJournal() throws Exception {
    assertThat(ModuleClassPath.CLUSTER.run(Application.class))
        .contains("needs io.pekkoraft:pekko-raft-journal_2.13");
  }

  public record Application() implements Callable<String> {
    @Override
    public String call() {
      var config = ConfigFactory.parseString("include \"pekko-raft\"\ninclude \"pekko-raft-test\"");
      try {
        ActorSystem.create(Behaviors.empty(), "app", ConfigFactory.load(config)).terminate();
        return "started";
      } catch (IllegalArgumentException e) {
        return e.getMessage();
      }
    }
  }
}
