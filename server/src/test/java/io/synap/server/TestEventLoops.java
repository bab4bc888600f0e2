package io.synap.server;

import io.synap.server.config.LiveSettings;
import io.synap.server.config.LoadedConfig;
import io.synap.server.config.ServerConfig;
import io.synap.server.config.SynapConfig;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.transport.Transport;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The event loops that tests run servers on: as many as {@code SYNAP_SERVER_EVENT_LOOPS} says, 2 without it, on the
 * transport of {@code SYNAP_SERVER_TRANSPORT}. Servers in processes of their own read the same variables. Stateless.
 */
public final class TestEventLoops {
    private TestEventLoops() {}

    /** How many event loops a server has, unless its test is about their number. */
    public static int count() {
        String count = System.getenv("SYNAP_SERVER_EVENT_LOOPS");
        return count == null || count.equals("auto") ? 2 : Integer.parseInt(count);
    }

    public static Vertx start() {
        return Vertx.builder()
                .with(new VertxOptions().setEventLoopPoolSize(Math.max(2, count())))
                .withTransport(transport())
                .build();
    }

    /** Applies the two variables to a server's settings, unless the test sets one of their section. */
    public static SynapConfig applyTo(SynapConfig config) {
        Map<String, String> variables = new HashMap<>(System.getenv());
        variables.keySet().retainAll(List.of("SYNAP_SERVER_TRANSPORT", "SYNAP_SERVER_EVENT_LOOPS"));
        if (variables.isEmpty() || !config.server().equals(serverConfig(Map.of()))) {
            return config;
        }
        ServerConfig server = serverConfig(variables);
        return new LiveSettings(LoadedConfig.of(config))
                .localConfigWith(
                        Map.of("server.transport", server.transport(), "server.event_loops", server.eventLoops()))
                .config();
    }

    private static ServerConfig serverConfig(Map<String, String> variables) {
        return SynapConfig.load(null, variables, List.of()).server();
    }

    private static Transport transport() {
        String name = System.getenv("SYNAP_SERVER_TRANSPORT");
        Transport wanted = switch (name == null ? "auto" : name.toLowerCase(Locale.ROOT)) {
            case "nio" -> Transport.NIO;
            case "epoll" -> Transport.EPOLL;
            default -> Transport.nativeTransport();
        };
        return wanted == null || !wanted.available() ? Transport.NIO : wanted;
    }
}
