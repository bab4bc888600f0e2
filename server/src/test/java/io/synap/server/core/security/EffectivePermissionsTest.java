package io.synap.server.core.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.SynapException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EffectivePermissionsTest {
    @ParameterizedTest
    @CsvSource({
        "news-?, news-1, true",
        "news-?, news-12, false",
        "news-?, news-*, false",
        "news-[ab], news-a, true",
        "news-[ab], news-[ab], false",
        "news.*, news.*, true",
        "news.*, news.>, true",
        "news.*, news.#, false",
        "news*, news.#, true",
        "news.*, *, false",
        "news.*, [.#, false",
        "room#1, room#1, true",
        "a>b.*, a>b.*, true",
        "news.#, news.#, false",
        "news.>, news.>, false",
        "news.*.eu, news.*.eu, true",
        "news.*.eu, news.*, false",
        "*-mine, *[^Z]-mine, true",
        "*-mine, *[^\\]-mine, false",
        "*-mine, *[^Z-]-mine, false",
        "inbox-${user}, inbox-a*b, false",
        "inbox-${user}, inbox-ann, true",
    })
    void patternIsAllowedOnlyIfTheGrantCoversEveryMatchingChannel(String granted, String pattern, boolean allowed) {
        EffectivePermissions permissions =
                EffectivePermissions.of(List.of(PermissionGrant.of("pubsub:" + granted, List.of("read"))), "ann");
        assertThat(mayRead(permissions, pattern)).isEqualTo(allowed);
    }

    @Test
    void userNameSubstitutedIntoAGrantIsNeverAWildcard() {
        List<PermissionGrant> own = List.of(PermissionGrant.of("pubsub:inbox.${user}", List.of("read")));
        for (String user : List.of("*", ">", "\u0001\u0002", "\u00ff", "\u00ff\u00ff")) {
            EffectivePermissions permissions = EffectivePermissions.of(own, user);
            assertThat(mayRead(permissions, "inbox.*")).isFalse();
            assertThat(mayRead(permissions, "inbox.>")).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "audit-log, false",
        "audit-log-2, true",
        "synap-audit, false",
        "synap-audit-2026, false",
        "synap-audi, true",
    })
    void readPermissionOnAllStreamsDoesNotCoverAuditLogStreams(String room, boolean allowed) {
        EffectivePermissions permissions =
                EffectivePermissions.of(List.of(PermissionGrant.of("stream", List.of("read"))), "ann");
        byte[] name = room.getBytes(StandardCharsets.UTF_8);
        assertThat(permissions.allows(PermissionDomain.STREAM, Permission.READ, name))
                .isTrue();
        assertThat(permissions
                        .withInternalNamesProtected("audit-log")
                        .allows(PermissionDomain.STREAM, Permission.READ, name))
                .isEqualTo(allowed);
    }

    @ParameterizedTest
    @CsvSource({
        "stream, stream, READ, {logs}:catalogue, false",
        "stream, stream, READ, {logs}:jobs, false",
        "stream, stream, READ, {logs}:shares, false",
        "stream, stream, READ, {logs}:records:shop, true",
        "stream, stream, WRITE, {logs}:analyses:shop, false",
        "stream, stream, CONFIGURE, {logs}:records:shop, false",
        "stream, stream, WRITE, {logs}, true",
        "stream, stream:{logs}:*, READ, {logs}:catalogue, false",
        "stream:{logs}:*, stream:{logs}:*, WRITE, {logs}:catalogue, true",
        "stream:{logs}:*, *, READ, {logs}:catalogue, true",
        "*, stream:{logs}:*, READ, {logs}:catalogue, true",
        "*, stream, READ, {logs}:catalogue, false",
    })
    void wildcardGrantCannotWriteInternalLogStreamsOrReadThoseHoldingSecrets(
            String ofOwner, String ofKey, Permission permission, String room, boolean allowed) {
        EffectivePermissions key = EffectivePermissions.of(List.of(PermissionGrant.of(ofKey, List.of("*"))), "ann")
                .intersectedWith(EffectivePermissions.of(List.of(PermissionGrant.of(ofOwner, List.of("*"))), "ann"))
                .withInternalNamesProtected(EffectivePermissions.AUDIT_PREFIX);
        assertThat(key.allows(PermissionDomain.STREAM, permission, room.getBytes(StandardCharsets.UTF_8)))
                .isEqualTo(allowed);
    }

    private static boolean mayRead(EffectivePermissions permissions, String pattern) {
        try {
            permissions.requirePattern(
                    PermissionDomain.PUBSUB, Permission.READ, pattern.getBytes(StandardCharsets.UTF_8));
            return true;
        } catch (SynapException e) {
            return false;
        }
    }
}
