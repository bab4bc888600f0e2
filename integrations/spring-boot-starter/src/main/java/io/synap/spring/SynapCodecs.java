package io.synap.spring;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.client.codec.Codec;
import io.synap.client.codec.Jackson3Codec;
import io.synap.client.codec.JsonCodec;
import java.lang.reflect.Type;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.json.JsonMapper;

/**
 * Chooses the codec for a payload type, for listeners and publishers alike. Thread-safe. {@code String} and
 * {@code byte[]} are sent as they are. Other types are JSON, by the application's mapper bean of Jackson 3 or else 2.
 */
public final class SynapCodecs {
    private final BeanFactory beans;

    SynapCodecs(BeanFactory beans) {
        this.beans = beans;
    }

    /** @throws IllegalStateException if the type needs a mapper and the application has none */
    public <T> Codec<T> of(Class<T> type) {
        return forType(type);
    }

    /** Returns the codec for a generic type, such as {@code List<Order>}. */
    public <T> Codec<T> of(ParameterizedTypeReference<T> type) {
        return forType(type.getType());
    }

    @SuppressWarnings("unchecked") // The caller passes the type that T stands for.
    <T> Codec<T> forType(Type type) {
        if (type.equals(String.class)) {
            return (Codec<T>) Codec.text();
        }
        if (type.equals(byte[].class)) {
            return (Codec<T>) Codec.bytes();
        }
        return json(type);
    }

    /** Returns a JSON codec, also for {@code String}. The payloads and results of jobs need one. */
    <T> Codec<T> json(Type type) {
        if (hasBean("tools.jackson.databind.json.JsonMapper")) {
            return Jackson3.codec(beans, type);
        }
        if (hasBean("com.fasterxml.jackson.databind.ObjectMapper")) {
            return Jackson2.codec(beans, type);
        }
        throw new IllegalStateException("the payload type " + type.getTypeName()
                + " needs a Jackson mapper bean: add spring-boot-starter-jackson (Boot 4) or"
                + " spring-boot-starter-json (Boot 3)");
    }

    private boolean hasBean(String className) {
        ClassLoader loader = SynapCodecs.class.getClassLoader();
        return ClassUtils.isPresent(className, loader)
                && beans.getBeanProvider(ClassUtils.resolveClassName(className, loader))
                                .getIfAvailable()
                        != null;
    }

    /** Loaded only if Jackson 2 is present. */
    private static final class Jackson2 {
        static <T> Codec<T> codec(BeanFactory beans, Type type) {
            return JsonCodec.of(
                    beans.getBean(ObjectMapper.class), new com.fasterxml.jackson.core.type.TypeReference<T>() {
                        @Override
                        public Type getType() {
                            return type;
                        }
                    });
        }
    }

    /** Loaded only if Jackson 3 is present. */
    private static final class Jackson3 {
        static <T> Codec<T> codec(BeanFactory beans, Type type) {
            return Jackson3Codec.of(beans.getBean(JsonMapper.class), new tools.jackson.core.type.TypeReference<T>() {
                @Override
                public Type getType() {
                    return type;
                }
            });
        }
    }
}
