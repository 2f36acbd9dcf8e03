package stacks;

import java.util.UUID;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import play.Mode;
import play.inject.guice.GuiceApplicationBuilder;
import stacks.check.Scenario;

/** Each node is a Play application, with the classic actor system that Play creates. */
public final class PlayLauncher {
  public static void main(String[] arguments) {
    System.setProperty("play.http.secret.key", UUID.randomUUID().toString());
    Scenario.runAndExit(
        config -> {
          var application = new GuiceApplicationBuilder().in(Mode.PROD).configure(config).build();
          return Adapter.toTyped(application.injector().instanceOf(ActorSystem.class));
        });
  }
}
