package io.synap.monitoring.replay;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.http.AllowedHosts;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.net.InetAddress;
import java.net.URI;
import java.text.Normalizer;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** The allowlist of replay targets. Its methods throw REPLAY_REFUSED. Immutable. */
final class ReplayTargetAllowlist {
    private static final int URL_CHARS_MAX = 1024;
    private static final int DECODINGS_MAX = 4;

    /** Matches segment suffixes that servers may ignore: path parameters, queries and fragments. */
    private static final Pattern PARAMETERS = Pattern.compile("[;?#][^/]*+");

    /** Matches leading spaces and trailing dots or spaces, which some servers strip from a segment. */
    private static final Pattern PADDING = Pattern.compile("^ ++|(?<![. ])[. ]++$");

    private final AllowedHosts hosts;
    private final List<PathGlob> blockedPaths;

    ReplayTargetAllowlist(HttpReplaySettings settings) {
        hosts = new AllowedHosts("replay.allowed_hosts", settings.allowedHosts(), ErrorCode.REPLAY_REFUSED);
        blockedPaths = settings.blockedPaths().stream()
                .map(pattern -> new PathGlob(normalize(PercentEncoding.decode(pattern))))
                .toList();
    }

    static SynapException refused(String reason) {
        return new SynapException(ErrorCode.REPLAY_REFUSED, reason);
    }

    /** Checks the target against the allowlist and returns it without trailing slashes. */
    URI checkBaseUrl(String target) {
        URI url = AllowedHosts.parseUrl(target)
                .filter(text -> text.length() <= URL_CHARS_MAX && !text.contains("?") && !text.contains("#"))
                .map(text -> URI.create(text.replaceFirst("/+$", "")))
                .orElseThrow(() -> ExtensionRequest.invalid(
                        "target must be a URL of HTTP or HTTPS without a user and a query, such as"
                                + " https://staging.example.com"));
        hosts.check(url);
        return url;
    }

    /** Builds the replay URL. The path must start with a slash, so that it cannot alter the host. */
    URI buildUrl(URI base, String path, String query) {
        if (!path.startsWith("/")) {
            throw refused("the path does not start with /");
        }
        String encodedPath = PercentEncoding.encodeIllegalChars(path).replace("?", "%3F");
        checkPath(encodedPath);
        checkPath(base.getRawPath() + encodedPath);
        return URI.create(
                base + encodedPath + (query.isEmpty() ? "" : "?" + PercentEncoding.encodeIllegalChars(query)));
    }

    List<InetAddress> addresses(URI url, List<InetAddress> resolved) {
        return hosts.allowedAddresses(url, resolved);
    }

    /**
     * Checks every decoded variant against the blocked paths, because proxies and servers decode at different stages.
     */
    private void checkPath(String path) {
        Set<String> variants = new HashSet<>(Set.of(path));
        for (int i = 0; i <= DECODINGS_MAX; i++) {
            for (String variant : List.copyOf(variants)) {
                variants.add(PercentEncoding.decode(variant));
                variants.add(PercentEncoding.decode(PARAMETERS.matcher(variant).replaceAll("")));
            }
        }
        for (String variant : variants) {
            // If another decoding would yield a variant that is not in the set, the path is encoded too many times to
            // be checked.
            if (!variants.contains(PercentEncoding.decode(variant))
                    || variant.chars().anyMatch(Character::isISOControl)) {
                throw refused("the path has a control character, or is percent-encoded too often");
            }
            String normalized = normalize(variant);
            for (PathGlob pathGlob : blockedPaths) {
                if (pathGlob.covers(normalized)) {
                    throw refused("replay.blocked_paths has " + (pathGlob.text().isEmpty() ? "/" : pathGlob.text()));
                }
            }
        }
    }

    /**
     * Returns the canonical path, which is empty for the root. Rejects {@code ..} segments, which could escape the
     * target's base path.
     */
    private static String normalize(String path) {
        // Converting to upper case first also folds characters such as the dotless i to their ASCII letter.
        String plain = Normalizer.normalize(path, Normalizer.Form.NFKC)
                .toUpperCase(Locale.ROOT)
                .toLowerCase(Locale.ROOT)
                .replace('\\', '/');
        StringBuilder normalized = new StringBuilder();
        for (String segment : PARAMETERS.matcher(plain).replaceAll("").split("/", -1)) {
            String name = PADDING.matcher(segment).replaceAll("");
            if (name.isEmpty() && segment.contains("..")) {
                throw refused("the path has a segment '..'");
            }
            normalized.append(name.isEmpty() ? "" : "/" + name);
        }
        return normalized.toString();
    }
}
