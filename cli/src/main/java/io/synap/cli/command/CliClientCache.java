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
    private CliCredentials login = CliCredentials.NONE;
    /** Prompted passwords by user name, so that each is asked for once. */
    private final Map<String, String> passwords = new HashMap<>();

    private @Nullable SynapClient client;

    /**
     * Returns a client for these servers, with a time limit for its calls.
     *
     * @throws io.synap.client.error.UnavailableException if no server accepts connections
     */
    public synchronized SynapClient to(List<String> endpoints, TlsFiles files, CliCredentials who, Duration deadline) {
        SynapClient present = client;
        if (present == null || !servers.equals(endpoints) || !tls.equals(files) || !login.equals(who)) {
            close();
            ServerAddress.firstListening(endpoints);
            check(files);
            ClientLogPrinter.install();
            ClientOptions options = new ClientOptions();
            endpoints.forEach(options::endpoint);
            files.authorities().ifPresent(options::certificateAuthority);
            files.identity().ifPresent(own -> options.clientCertificate(own.certificate(), own.key()));
            if (who.isPresent()) {
                var _ = who.user().isEmpty() ? options.key(who.secret()) : options.user(who.user(), who.secret());
            }
            present = SynapClient.connect(options);
            client = present;
            servers = List.copyOf(endpoints);
            tls = files;
            login = who;
        }
        return present.within(deadline);
    }

    /** The client would try to connect with a wrong file until the deadline. */
    static void check(TlsFiles files) {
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
        SynapClient present = client;
        if (present == null) {
            return State.NONE;
        }
        return present.isConnected() ? State.OPEN : State.LOST;
    }

    /** Closes the client. The next use creates another one. */
    @Override
    public synchronized void close() {
        SynapClient present = client;
        if (present != null) {
            client = null;
            present.close();
        }
    }
}
