package io.synap.server.cluster.promotion;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.UncheckedIOException;

/**
 * Encodes the records of this package as one line of ASCII. The names of their components are the format, also that of
 * a {@link CommittedPromotion}'s file. Thread-safe.
 */
public final class PromotionJson {
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .visibility(PropertyAccessor.IS_GETTER, Visibility.NONE)
            .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
            .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
            .build();

    private PromotionJson() {}

    public static String encode(Record value) {
        try {
            return MAPPER.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** @throws SynapException INVALID_ARGUMENT if the text is not such a record */
    public static <T extends Record> T decode(String text, Class<T> type) {
        String problem;
        try {
            T value = MAPPER.readValue(text, type);
            if (value != null) {
                return value;
            }
            problem = "it is null";
        } catch (JsonProcessingException e) {
            problem = e.getOriginalMessage();
        }
        throw new SynapException(ErrorCode.INVALID_ARGUMENT, "this is no " + type.getSimpleName() + ": " + problem);
    }
}
