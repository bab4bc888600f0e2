package io.synap.cli.redis;

import io.synap.cli.command.CliCredentials;
import io.synap.cli.command.ServerAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A parsed {@code redis://} URL. Immutable. Error messages never contain the password.
 *
 * @param database empty if the URL has no database
 */
record RedisUrl(ServerAddress address, CliCredentials login, OptionalLong database) {

    private static final int PORT_DEFAULT = 6379;

    private static final Pattern URL = Pattern.compile(
            "(?i)(?:redis|valkey)(?<tls>s?)://(?:(?:(?<user>[^:]*):)?(?<password>.*)@)?(?<host>[^/?@]+)/?(?<db>\\d{0,9})");

    /** @param password is used if the URL has none */
    static RedisUrl parse(String text, String password) {
        Matcher url = URL.matcher(text.strip());
        if (!url.matches() || !url.group("host").matches("(\\[.*]|[^:]+)(:\\d+)?")) {
            throw new IllegalArgumentException(
                    "the source is not of the form redis://[USER:PASSWORD@]HOST[:PORT][/DATABASE], with TLS rediss://");
        }
        String urlPassword = url.group("password") == null ? "" : decoded(url.group("password"));
        return new RedisUrl(
                ServerAddress.parse((url.group("tls").isEmpty() ? "" : "rediss://") + url.group("host"), PORT_DEFAULT),
                new CliCredentials(
                        url.group("user") == null ? "" : decoded(url.group("user")),
                        urlPassword.isEmpty() ? password : urlPassword),
                url.group("db").isEmpty() ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(url.group("db"))));
    }

    private static String decoded(String text) {
        if (text.matches(".*%(?!\\p{XDigit}{2}).*")) {
            throw new IllegalArgumentException("write a percent sign in the user or the password of a URL as %25");
        }
        return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    }
}
