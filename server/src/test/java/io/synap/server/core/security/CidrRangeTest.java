package io.synap.server.core.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

final class CidrRangeTest {
    @Test
    void rangeContainsOnlyAddressesWithItsPrefix() {
        assertThat(CidrRange.of("10.1.0.0/15").contains("10.0.255.255")).isTrue();
        assertThat(CidrRange.of("10.1.0.0/15").contains("10.2.0.0")).isFalse();
        assertThat(CidrRange.of("192.0.2.7").contains("192.0.2.7")).isTrue();
        assertThat(CidrRange.of("192.0.2.7").contains("192.0.2.6")).isFalse();
        assertThat(CidrRange.of("0.0.0.0/0").contains("198.51.100.1")).isTrue();
        assertThat(CidrRange.of("2001:db8::/33").contains("2001:db8:7fff::1")).isTrue();
        assertThat(CidrRange.of("2001:db8::/33").contains("2001:db8:8000::1")).isFalse();
        assertThat(CidrRange.of("::/0").contains("10.0.0.1")).isFalse();
        assertThat(CidrRange.of("10.0.0.0/8").contains("::ffff:10.0.0.1")).isTrue();
        assertThat(CidrRange.of("0.0.0.0/0").contains("localhost")).isFalse();
    }

    @Test
    void malformedCidrIsRejected() {
        for (String text : List.of("", "localhost", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0.0/", "10.0.0/8", "::/129")) {
            assertThatThrownBy(() -> CidrRange.of(text)).as(text).hasMessageContaining("is not a network");
        }
    }
}
