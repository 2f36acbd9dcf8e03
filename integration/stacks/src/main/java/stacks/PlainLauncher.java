package stacks;

import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import stacks.check.Scenario;

/** Each node is a typed actor system without a framework. */
public final class PlainLauncher {
  public static void main(String[] arguments) {
    Scenario.runAndExit(
        own ->
            ActorSystem.create(
                Behaviors.empty(), "application", own.withFallback(ConfigFactory.load())));
  }
}
