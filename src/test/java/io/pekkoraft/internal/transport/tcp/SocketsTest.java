package io.pekkoraft.internal.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.File;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SocketsTest {
  private static URL url(String path) {
    try {
      return Path.of(path).toUri().toURL();
    } catch (MalformedURLException e) {
      throw new IllegalArgumentException(e);
    }
  }

  @Test
  @DisplayName("without Netty's epoll classes, the sockets of the JDK are used")
  void usesJdkSocketsWithoutEpoll() throws Exception {
    var classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(path -> !path.contains("epoll"))
            .map(SocketsTest::url)
            .toArray(URL[]::new);
    try (var loader = new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader())) {
      var type = loader.loadClass(Sockets.class.getName());
      var bestMethod = type.getDeclaredMethod("best");
      var timeoutMethod =
          type.getDeclaredMethod(
              "setTcpUserTimeout", loader.loadClass(Bootstrap.class.getName()), int.class);
      var clientMethod = type.getDeclaredMethod("client");
      Stream.of(bestMethod, timeoutMethod, clientMethod)
          .forEach(method -> method.setAccessible(true));
      var sockets = bestMethod.invoke(null);
      assertThat(clientMethod.invoke(sockets)).hasToString(NioSocketChannel.class.toString());
      var bootstrap =
          loader.loadClass(Bootstrap.class.getName()).getDeclaredConstructor().newInstance();
      assertThatCode(() -> timeoutMethod.invoke(sockets, bootstrap, 1)).doesNotThrowAnyException();
    }
  }
}
