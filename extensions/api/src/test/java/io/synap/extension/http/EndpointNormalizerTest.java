package io.synap.extension.http;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EndpointNormalizerTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "7",
                "2026-03-01",
                "3fa85f64-5717-4562-b3fc-2c963f66afa6",
                "507f1f77bcf86cd799439011",
                "01ARZ3NDEKTSV4RRFFQ69G5FAV",
                "cus_NffrFeUfNV2Hib",
                "ORD-20931",
                "ann@example.com",
                "ann%40example.com",
                "deadbeef1"
            })
    void idPathSegmentIsReplacedWithPlaceholder(String id) {
        assertThat(EndpointNormalizer.of("", "/users/" + id + "/cart")).isEqualTo("/users/:id/cart");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "v1",
                "v2beta1",
                "oauth2",
                "sha256",
                "s3",
                "feedface",
                "@me",
                "top-100-products-of-the-week",
                "%E2%82%AC",
                "e2e-test-results",
                "ec2DescribeInstances"
            })
    void nonIdPathSegmentIsUnchanged(String word) {
        assertThat(EndpointNormalizer.of("", "/" + word + "/")).isEqualTo("/" + word + "/");
    }

    @ParameterizedTest
    @CsvSource({
        "/a?token=1,/a",
        "/a#b,/a",
        "https://ann:secret@example.com:1/a?b,/a",
        "http://example.com?a=/b,/",
        "/a;jsessionid=F00/b,/a/b",
        "//a,//a"
    })
    void extractingPathFromUrlStripsSchemeHostAndQuery(String target, String path) {
        assertThat(EndpointNormalizer.path(target)).isEqualTo(path);
    }

    @ParameterizedTest
    @CsvSource({
        "/a/7?token=1,/a/7",
        "/a/:b?,/a/:b?",
        "/a/{b?}/c,/a/{b?}/c",
        "/a/:b?/c?d=e,/a/:b?/c",
        "/(?:a|b),/(?:a|b)"
    })
    void routeTemplateDropsQueryButKeepsOptionalParameters(String template, String endpoint) {
        assertThat(EndpointNormalizer.of(template, "/x")).isEqualTo(endpoint);
    }
}
