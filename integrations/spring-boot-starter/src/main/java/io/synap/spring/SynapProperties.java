package io.synap.spring;

import io.synap.client.ClientOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.Assert;

/**
 * The {@code synap.*} properties. Immutable. An absent or empty one leaves the default of {@link ClientOptions}.
 *
 * @param endpoints Server addresses, as host:port or URLs, in the order in which they are tried.
 * @param user User name.
 * @param password Password of the user.
 * @param key API key or token, instead of a user.
 * @param certificateAuthority PEM file with the CA certificate of the server.
 * @param deadline Maximum time of a call, including connecting and retries.
 */
@ConfigurationProperties("synap")
record SynapProperties(
        @DefaultValue List<String> endpoints,
        @DefaultValue("") String user,
        @DefaultValue("") String password,
        @DefaultValue("") String key,
        @DefaultValue("") String certificateAuthority,
        @Nullable Duration deadline,
        @DefaultValue Listener listener) {

    /**
     * The properties of all listener methods.
     *
     * @param autoStartup Whether listeners start with the application.
     * @param declare Whether listeners create and configure their queues, rooms and groups.
     * @param grace How long a shutdown waits for running listener methods before it interrupts them.
     */
    record Listener(
            @DefaultValue("true") boolean autoStartup,
            @DefaultValue("true") boolean declare,
            @DefaultValue("20s") Duration grace) {}

    ClientOptions toOptions() {
        Assert.isTrue(user.isEmpty() == password.isEmpty(), "set both synap.user and synap.password, or neither");
        Assert.isTrue(user.isEmpty() || key.isEmpty(), "set either synap.user or synap.key, not both");
        ClientOptions options = new ClientOptions();
        endpoints.forEach(options::endpoint);
        if (!user.isEmpty()) {
            options.user(user, password);
        }
        if (!key.isEmpty()) {
            options.key(key);
        }
        if (!certificateAuthority.isEmpty()) {
            options.certificateAuthority(Path.of(certificateAuthority));
        }
        if (deadline != null) {
            options.deadline(deadline);
        }
        return options;
    }

    /** Omits the credentials. */
    @Override
    public String toString() {
        return "SynapProperties" + endpoints;
    }
}
