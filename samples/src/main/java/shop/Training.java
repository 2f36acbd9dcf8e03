package shop;

import com.typesafe.config.Config;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.jspecify.annotations.NullMarked;
import training.TrainingRun;

/** The training run for the shop's AOT cache: one node sells some products, and exits. */
@NullMarked
public final class Training {
  private Training() {}

  public static void main(String[] args) {
    TrainingRun.run("application", Training::sell);
  }

  private static void sell(Config config) {
    var system = ActorSystem.create(Behaviors.empty(), "shop", config);
    var binding = Shop.start(system).toCompletableFuture().join();
    var url = "http://127.0.0.1:" + binding.localAddress().getPort();
    for (int i = 0; i < 20; i++) {
      send(system, HttpRequest.POST(url + "/products/p" + i + "/receive/1000"));
      send(system, HttpRequest.POST(url + "/products/p" + i + "/sell/1"));
      send(system, HttpRequest.GET(url + "/products/p" + i));
    }
    send(system, HttpRequest.GET(url + "/sales"));
    send(system, HttpRequest.GET(url + "/bestsellers"));
  }

  private static void send(ActorSystem<?> system, HttpRequest request) {
    TrainingRun.await(
        system,
        () ->
            Http.get(system)
                .singleRequest(request)
                .thenCompose(response -> response.toStrict(Shop.TIMEOUT.toMillis(), system))
                .thenApply(response -> {
                  if (!response.status().isSuccess()) {
                    throw new IllegalStateException(request.getUri() + ": " + response);
                  }
                  return response;
                }));
  }
}
