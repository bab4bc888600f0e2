package io.synap.cli.command;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.tls.TlsFiles;
import io.synap.protocol.text.FilePaths;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Creates a client at the first use and reuses it. Thread-safe. */
public final class CliClientCache implements AutoCloseable {
    /** The state of the connection. */
    public enum State {
        /** There is no client yet. */
        NONE,
        OPEN,
        /** The client is reconnecting. */
        LOST
    }

    private List<String> servers = List.of();
    private TlsFiles tls = TlsFiles.NONE;
    private CliCredentials credentials = CliCredentials.NONE;
    /** Prompted passwords by user name, so that each is asked for once. */
    private final Map<String, String> passwords = new HashMap<>();

    private @Nullable SynapClient client;

    /**
     * Returns a client for these servers, with a time limit for its calls.
     *
     * @throws io.synap.client.error.UnavailableException if no server accepts connections
     */
    public synchronized SynapClient clientFor(
            List<String> endpoints, TlsFiles files, CliCredentials newCredentials, Duration deadline) {
        SynapClient cached = client;
        if (cached == null || !servers.equals(endpoints) || !tls.equals(files) || !credentials.equals(newCredentials)) {
            close();
            ServerAddress.firstListening(endpoints);
            validateTlsFiles(files);
            ClientLogPrinter.install();
            // Ctrl-C ends a command at once, also while a slow call is in flight.
            System.setProperty("synap.client.daemon", "true");
            ClientOptions options = new ClientOptions();
            endpoints.forEach(options::endpoint);
            files.authorities().ifPresent(options::certificateAuthority);
            files.identity().ifPresent(identity -> options.clientCertificate(identity.certificate(), identity.key()));
            if (newCredentials.isPresent()) {
                var _ = newCredentials.user().isEmpty()
                        ? options.key(newCredentials.secret())
                        : options.user(newCredentials.user(), newCredentials.secret());
            }
            cached = SynapClient.connect(options);
            client = cached;
            servers = List.copyOf(endpoints);
            tls = files;
            credentials = newCredentials;
        }
        return cached.within(deadline);
    }

    /** Validates the TLS files up front. Otherwise the client would retry with an invalid file until the deadline. */
    static void validateTlsFiles(TlsFiles files) {
        try {
            if (!files.equals(TlsFiles.NONE)) {
                var _ = files.context();
            }
        } catch (IOException e) {
            throw new IllegalArgumentException(FilePaths.explain(e), e);
        }
    }

    /**
     * Asks for a password on the terminal, once for each user.
     *
     * @throws IllegalArgumentException if there is no terminal
     */
    synchronized String password(String user, CliContext context) {
        if (!passwords.containsKey(user) && !PasswordPrompt.isTerminal(context)) {
            throw new IllegalArgumentException("the password of '" + user + "' must be in " + CliCredentials.PASSWORD);
        }
        return passwords.computeIfAbsent(user, name -> PasswordPrompt.read(context, "Password of " + name));
    }

    public synchronized State state() {
        SynapClient cached = client;
        if (cached == null) {
            return State.NONE;
        }
        return cached.isConnected() ? State.OPEN : State.LOST;
    }

    /** Closes the client. The next use creates another one. */
    @Override
    public synchronized void close() {
        SynapClient cached = client;
        if (cached != null) {
            client = null;
            cached.close();
        }
    }
}
