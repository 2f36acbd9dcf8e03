package stacks;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.springframework.boot.SpringApplication;
import org.springframework.context.annotation.Bean;
import stacks.check.Scenario;

/** Each node is a Spring application. Classes, settings and RocksDB load from nested jars. */
public final class SpringBootLauncher {
  // Pekko's shutdown hook stops the system. Spring would also call close(), which is a crash in this
  // scenario, and the hook would then wait for its timeout.
  @Bean(destroyMethod = "")
  ActorSystem<?> actorSystem(Config config) {
    return ActorSystem.create(
        Behaviors.empty(), "application", config.withFallback(ConfigFactory.load()));
  }

  public static void main(String[] arguments) {
    Scenario.runAndExit(
        config -> {
          var application = new SpringApplication(SpringBootLauncher.class);
          application.addInitializers(
              context -> context.getBeanFactory().registerSingleton("config", config));
          return application.run().getBean(ActorSystem.class);
        });
  }
}
