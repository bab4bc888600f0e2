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

    /** Servers end a name at these characters, or ignore them at its end. */
    private static final Pattern PARAMETERS = Pattern.compile("[;?#][^/]*+");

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

    /** An allowed base URL, without a slash at its end. */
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

    /** The path follows the host after a slash, so it cannot change the host. */
    URI buildUrl(URI base, String path, String query) {
        if (!path.startsWith("/")) {
            throw refused("the path does not start with /");
        }
        String encodedPath = PercentEncoding.encodeIllegalChars(path).replace("?", "%3F");
        checkPath(encodedPath);
        checkPath(base.getRawPath() + encodedPath);
        return URI.create(base + encodedPath + (query.isEmpty() ? "" : "?" + PercentEncoding.encodeIllegalChars(query)));
    }

    List<InetAddress> addresses(URI url, List<InetAddress> resolved) {
        return hosts.allowedAddresses(url, resolved);
    }

    /** Proxies and servers decode a path at different steps, so each form of it must pass. */
    private void checkPath(String path) {
        Set<String> variants = new HashSet<>(Set.of(path));
        for (int i = 0; i <= DECODINGS_MAX; i++) {
            for (String variant : List.copyOf(variants)) {
                variants.add(PercentEncoding.decode(variant));
                variants.add(PercentEncoding.decode(PARAMETERS.matcher(variant).replaceAll("")));
            }
        }
        for (String variant : variants) {
            if (!variants.contains(PercentEncoding.decode(variant)) || variant.chars().anyMatch(Character::isISOControl)) {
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

    /** Empty for the root. A step upwards is refused, because it could also leave the path of the target. */
    private static String normalize(String path) {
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
