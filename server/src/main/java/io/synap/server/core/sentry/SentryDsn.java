package io.synap.server.core.sentry;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The endpoint and key of a Sentry project. Immutable. {@link #toString} omits the key. */
public final class SentryDsn {
    /** The DSN format, for error messages. */
    public static final String FORM = "https://KEY@HOST/PROJECT";

    /** Captures the scheme (1), public key (2), optional secret (3), host with path (4) and project ID (5). */
    private static final Pattern PARTS =
            Pattern.compile("(https?://)([\\w.-]+)(?::([\\w.-]*))?@([^\\s@?#]+?)/+([\\w.-]+)/?");

    private final URI endpoint;
    private final String credentials;

    private SentryDsn(URI endpoint, String credentials) {
        this.endpoint = endpoint;
        this.credentials = credentials;
    }

    /** Parses a DSN; empty if the text is invalid. */
    public static Optional<SentryDsn> parse(String text) {
        Matcher parts = PARTS.matcher(text.strip());
        if (!parts.matches()) {
            return Optional.empty();
        }
        String secret = parts.group(3) == null || parts.group(3).isEmpty() ? "" : ", sentry_secret=" + parts.group(3);
        try {
            URI endpoint = new URI(parts.group(1) + parts.group(4) + "/api/" + parts.group(5) + "/envelope/");
            return endpoint.getHost() == null
                    ? Optional.empty()
                    : Optional.of(new SentryDsn(endpoint, "sentry_key=" + parts.group(2) + secret));
        } catch (URISyntaxException e) {
            return Optional.empty();
        }
    }

    URI endpoint() {
        return endpoint;
    }

    /** The value of {@code X-Sentry-Auth}. */
    String authentication(String client) {
        return "Sentry sentry_version=7, sentry_client=" + client + ", " + credentials;
    }

    @Override
    public String toString() {
        return endpoint.toString();
    }
}
