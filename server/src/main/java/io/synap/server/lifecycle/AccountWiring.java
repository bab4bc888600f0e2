package io.synap.server.lifecycle;

import io.synap.protocol.text.FilePaths;
import io.synap.replication.replica.ReplicationSecret;
import io.synap.server.config.AuthConfig;
import io.synap.server.config.ClusterConfig;
import io.synap.server.config.ConfigException;
import io.synap.server.config.PersistenceConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.AccountAuthenticator;
import io.synap.server.control.account.JwtCodec;
import io.synap.server.control.account.SecretFile;
import io.synap.server.control.account.SystemRecordAccountStore;
import io.synap.server.control.account.oidc.OidcTokenVerifier;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.socket.ProxyEnvironment;
import io.synap.server.core.tls.OutboundTls;
import io.synap.server.data.audit.RoomAuditLog;
import io.synap.server.lifecycle.network.HttpDocumentFetcher;
import io.synap.server.lifecycle.network.LogSourceSockets;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/** Creates the account authenticator from the configured secrets. Stateless. */
final class AccountWiring {
    /** The name of the token secret's file in the data folder. Backups exclude it, because it allows signing tokens. */
    private static final String TOKEN_SECRET_FILE = "token_secret";

    private static final long AUDIT_REPEAT_MILLIS = 10_000;

    private static final String NO_USERS_MESSAGE =
            "http.host, resp.host, http.trusted_proxies: other machines could reach the server, and it has no user who"
                    + " could log in. Set the key of an administrator: in a container with 'docker run --env "
                    + AuthConfig.ADMIN_KEY_VARIABLE
                    + "=KEY', elsewhere with this variable or auth.admin_key_file. Or start the server on 127.0.0.1"
                    + " without proxies and run './synap user add'. auth.enabled: false lets everybody in";

    private static final String NO_ADMINISTRATOR_MESSAGE =
            "auth.oidc.issuer: every client must log in, and the server has no administrator. Set "
                    + AuthConfig.ADMIN_KEY_VARIABLE + " or auth.admin_key_file";

    private AccountWiring() {}

    /** Starts the audit log with its metric. */
    static RoomAuditLog audit(AuthConfig auth, DataNode node, MetricSourceRegistry telemetry) {
        RoomAuditLog audit = new RoomAuditLog(node, auth.auditRoom(), auth.auditEventsMax(), AUDIT_REPEAT_MILLIS);
        telemetry.add(families -> families.counter(
                "audit_events_lost_total",
                "Events of the audit log that could not be written.",
                points -> points.add(audit.lostEvents())));
        return audit;
    }

    /** @throws IOException if a secret cannot be read, or is too short */
    static AccountAuthenticator open(
            SynapConfig config,
            DataNode node,
            OutboundTls tls,
            AuditLog audit,
            MetricSourceRegistry telemetry,
            Clock clock)
            throws IOException {
        SecureRandom random = new SecureRandom();
        AuthConfig auth = config.auth();
        auth.oidc().ensureComplete(auth.enabled());
        OidcTokenVerifier.checkFiles(auth.oidc());
        boolean hasProvider = auth.oidc().issuer().isPresent();
        boolean mayBeOpen = config.isLoopbackOnly() && !hasProvider;
        AccountAuthenticator accounts = new AccountAuthenticator(
                new SystemRecordAccountStore(node),
                new JwtCodec(tokenSecret(config, random), auth.tokenSeconds(), auth.tokenSecondsMax(), clock),
                adminKey(auth),
                mayBeOpen,
                audit,
                auth.auditRoom(),
                clock,
                random);
        accounts.setNamespaces(config.realtime().readNamespaces());
        // A replica receives its accounts through replication, and refuses logins until then.
        boolean isPrimary = node.role() == ReplicationRole.PRIMARY;
        if (isPrimary && auth.enabled() && !mayBeOpen && !accounts.hasAccounts()) {
            accounts.close();
            throw new ConfigException(List.of(hasProvider ? NO_ADMINISTRATOR_MESSAGE : NO_USERS_MESSAGE));
        }
        if (config.cluster().enabled() && config.forbidsAccountsInCluster()) {
            if (hasProvider || accounts.hasAccounts()) {
                accounts.close();
                throw new ConfigException(List.of("tls.replication: " + ClusterConfig.ACCOUNTS_NEED_TLS));
            }
            accounts.writer().refuseFirstAccount(ClusterConfig.ACCOUNTS_NEED_TLS);
        }
        if (hasProvider) {
            accounts.setIdentityProvider(identityProvider(auth, node, tls, telemetry, clock));
        }
        return accounts;
    }

    private static OidcTokenVerifier identityProvider(
            AuthConfig auth, DataNode node, OutboundTls tls, MetricSourceRegistry telemetry, Clock clock) {
        LogSourceSockets sockets = new LogSourceSockets(node, new ProxyEnvironment(System.getenv()), tls);
        OidcTokenVerifier verifier =
                new OidcTokenVerifier(auth.oidc(), auth.tokenSecondsMax(), new HttpDocumentFetcher(sockets), clock);
        telemetry.add(families -> families.counter(
                "oidc_fetch_failures_total",
                "Failed fetches of the identity provider's keys.",
                points -> points.add(verifier.failedFetches())));
        return verifier;
    }

    /** Verifies that the configured secret files are readable and valid. */
    static void check(SynapConfig config) throws IOException {
        AuthConfig auth = config.auth();
        auth.oidc().ensureComplete(auth.enabled());
        OidcTokenVerifier.checkFiles(auth.oidc());
        var _ = HookWiring.secret(config.realtime());
        var _ = adminKey(auth);
        if (auth.tokenSecretFile().isPresent()) {
            var _ = SecretFile.read(FilePaths.of(auth.tokenSecretFile().get()), JwtCodec.SECRET_CHARS_MIN);
        }
    }

    private static Optional<String> adminKey(AuthConfig auth) throws IOException {
        Optional<String> file = auth.adminKeyFile();
        String key = file.isPresent()
                ? SecretFile.read(FilePaths.of(file.get()), AccountAuthenticator.ADMIN_KEY_CHARS_MIN)
                : System.getenv(AuthConfig.ADMIN_KEY_VARIABLE);
        // The key is stripped, because an HTTP header cannot carry surrounding white space.
        return key == null
                ? Optional.empty()
                : Optional.of(SecretFile.checked(
                        key.strip(),
                        AccountAuthenticator.ADMIN_KEY_CHARS_MIN,
                        file.orElse("the variable " + AuthConfig.ADMIN_KEY_VARIABLE)));
    }

    /** The file with the token secret of a cluster member; empty if its configuration gives the secret. */
    static Optional<Path> generatedSecret(SynapConfig config) {
        return config.auth().tokenSecretFile().isPresent() || ReplicationWiring.hasSecret(config.replication())
                ? Optional.empty()
                : Optional.of(config.persistence().dir().resolve(TOKEN_SECRET_FILE));
    }

    private static String tokenSecret(SynapConfig config, SecureRandom random) throws IOException {
        Optional<String> file = config.auth().tokenSecretFile();
        PersistenceConfig persistence = config.persistence();
        if (file.isPresent()) {
            return SecretFile.read(FilePaths.of(file.get()), JwtCodec.SECRET_CHARS_MIN);
        }
        if (config.cluster().enabled() && ReplicationWiring.hasSecret(config.replication())) {
            // Derive the token secret from the replication secret, so that each member accepts the tokens of the
            // others.
            ReplicationSecret shared = ReplicationWiring.secret(config.replication());
            return HexFormat.of().formatHex(shared.proof("tokens", new byte[0], new byte[0]));
        }
        return persistence.enabled()
                ? SecretFile.readOrCreate(
                        persistence.dir().resolve(TOKEN_SECRET_FILE), JwtCodec.SECRET_CHARS_MIN, random)
                : SecretFile.random(random);
    }
}
