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
    private final List<PathGlob> blocked;

    ReplayTargetAllowlist(HttpReplaySettings settings) {
        hosts = new AllowedHosts("replay.allowed_hosts", settings.allowedHosts(), ErrorCode.REPLAY_REFUSED);
        blocked = settings.blockedPaths().stream()
                .map(pattern -> new PathGlob(normal(PercentEncoding.decode(pattern))))
                .toList();
    }

    static SynapException refused(String reason) {
        return new SynapException(ErrorCode.REPLAY_REFUSED, reason);
    }

    /** An allowed base URL, without a slash at its end. */
    URI base(String target) {
        URI url = AllowedHosts.url(target)
                .filter(text -> text.length() <= URL_CHARS_MAX && !text.contains("?") && !text.contains("#"))
                .map(text -> URI.create(text.replaceFirst("/+$", "")))
                .orElseThrow(() -> ExtensionRequest.invalid(
                        "target must be a URL of HTTP or HTTPS without a user and a query, such as"
                                + " https://staging.example.com"));
        hosts.check(url);
        return url;
    }

    /** The path follows the host after a slash, so it cannot change the host. */
    URI url(URI base, String path, String query) {
        if (!path.startsWith("/")) {
            throw refused("the path does not start with /");
        }
        String legal = PercentEncoding.legal(path).replace("?", "%3F");
        check(legal);
        check(base.getRawPath() + legal);
        return URI.create(base + legal + (query.isEmpty() ? "" : "?" + PercentEncoding.legal(query)));
    }

    List<InetAddress> addresses(URI url, List<InetAddress> resolved) {
        return hosts.addresses(url, resolved);
    }

    /** Proxies and servers decode a path at different steps, so each form of it must pass. */
    private void check(String path) {
        Set<String> forms = new HashSet<>(Set.of(path));
        for (int i = 0; i <= DECODINGS_MAX; i++) {
            for (String form : List.copyOf(forms)) {
                forms.add(PercentEncoding.decode(form));
                forms.add(PercentEncoding.decode(PARAMETERS.matcher(form).replaceAll("")));
            }
        }
        for (String form : forms) {
            if (!forms.contains(PercentEncoding.decode(form)) || form.chars().anyMatch(Character::isISOControl)) {
                throw refused("the path has a control character, or is percent-encoded too often");
            }
            String normal = normal(form);
            for (PathGlob pattern : blocked) {
                if (pattern.covers(normal)) {
                    throw refused("replay.blocked_paths has " + (pattern.text().isEmpty() ? "/" : pattern.text()));
                }
            }
        }
    }

    /** Empty for the root. A step upwards is refused, because it could also leave the path of the target. */
    private static String normal(String path) {
        String plain = Normalizer.normalize(path, Normalizer.Form.NFKC)
                .toUpperCase(Locale.ROOT)
                .toLowerCase(Locale.ROOT)
                .replace('\\', '/');
        StringBuilder normal = new StringBuilder();
        for (String segment : PARAMETERS.matcher(plain).replaceAll("").split("/", -1)) {
            String name = PADDING.matcher(segment).replaceAll("");
            if (name.isEmpty() && segment.contains("..")) {
                throw refused("the path has a segment '..'");
            }
            normal.append(name.isEmpty() ? "" : "/" + name);
        }
        return normal.toString();
    }
}
