package io.synap.embedded;

import io.netty.util.Version;
import io.synap.client.SynapClient;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The application of {@link FatJarIT}. It prints what it observes. */
public final class ApplicationMain {
    private ApplicationMain() {}

    public static void main(String[] arguments) throws IOException {
        System.out.println("netty "
                + Objects.requireNonNull(Version.identify().get("netty-common")).artifactVersion());
        Map<Object, Object> properties = new HashMap<>(System.getProperties());
        try (EmbeddedSynap server = EmbeddedSynap.start("http.enabled=true", "http.port=0");
                SynapClient client = SynapClient.connect("127.0.0.1:" + server.httpPort());
                InputStream metrics = URI.create("http://127.0.0.1:" + server.httpPort() + "/metrics")
                        .toURL()
                        .openStream()) {
            System.out.println("lua "
                    + client.redis()
                            .eval("return 6 * 7", List.of(), List.of())
                            .toCompletableFuture()
                            .join()
                            .integer());
            System.out.println("metrics " + (metrics.readAllBytes().length > 0));
        }
        System.out.println("changed properties "
                + System.getProperties().stringPropertyNames().stream()
                        .filter(name -> !System.getProperty(name).equals(properties.get(name)))
                        // The JDK and JNA record what they have detected.
                        .filter(name ->
                                !name.matches("user.timezone|jna.loaded|jna.platform.library.path|jnidispatch.path"))
                        .toList());
        System.out.println("exception handler " + Thread.getDefaultUncaughtExceptionHandler());
    }
}
