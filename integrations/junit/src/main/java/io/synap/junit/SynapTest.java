package io.synap.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Resolves parameters of the types {@link io.synap.client.SynapClient} and {@link SynapTestServer}.
 *
 * <p>Each test gets an empty server. If the constructor or a {@code @BeforeAll} method has such a parameter, the tests of
 * the class share that server. A Spring test has one server for the class, in the property {@code synap.endpoints}.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(SynapExtension.class)
public @interface SynapTest {
    /** Server settings, such as {@code memory.max=64mb}. */
    String[] settings() default {};
}
