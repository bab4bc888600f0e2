package io.synap.spring;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.synap.client.queue.Delivery;
import io.synap.client.room.GroupDelivery;
import io.synap.client.room.RoomEvent;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.Assert;
import org.springframework.util.ReflectionUtils;

/** Calls an annotated method through the proxy of its bean, so that advice such as a transaction applies. Thread-safe. */
final class ListenerMethod {
    /** Ends the resolution of a recursive bound, such as {@code E extends Enum<E>}. */
    private static final int TYPE_DEPTH_MAX = 8;

    private final String name;
    private final Object bean;
    private final Method invocable;
    private final ResolvableType parameter;
    private final ObservationRegistry observations;

    ListenerMethod(String name, Object bean, Class<?> beanType, Method method, ObservationRegistry observations) {
        Assert.isTrue(method.getParameterCount() == 1, "it must have one parameter");
        Assert.isTrue(
                method.getReturnType() == void.class
                        && !AnnotatedElementUtils.hasAnnotation(method, Async.class)
                        && !AnnotatedElementUtils.hasAnnotation(beanType, Async.class),
                "it must be void and not @Async, because returning acknowledges the message");
        this.name = name;
        this.bean = bean;
        this.invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
        this.parameter = ResolvableType.forMethodParameter(method, 0, beanType);
        this.observations = observations;
        ReflectionUtils.makeAccessible(invocable);
    }

    /** Returns the type of the parameter, or its type argument if the parameter is the envelope. */
    Type payloadType(Class<?> envelope) {
        ResolvableType payload = parameter.toClass() == envelope ? parameter.getGeneric(0) : parameter;
        Assert.isTrue(
                !List.of(Delivery.class, GroupDelivery.class, RoomEvent.class).contains(payload.toClass()),
                "its parameter must be the payload or a " + envelope.getSimpleName());
        return resolveVariables(payload, 0).getType();
    }

    /** Replaces the type variables of a generic superclass. Spring's own resolver would erase a {@code List<Order>} there. */
    private static ResolvableType resolveVariables(ResolvableType type, int depth) {
        if (type.getComponentType().hasGenerics()) {
            return type;
        }
        if (!type.hasGenerics() || depth == TYPE_DEPTH_MAX) {
            return ResolvableType.forClass(type.toClass());
        }
        return ResolvableType.forClassWithGenerics(
                type.toClass(),
                Arrays.stream(type.getGenerics())
                        .map(each -> resolveVariables(each, depth + 1))
                        .toArray(ResolvableType[]::new));
    }

    void invoke(Object envelope, Object payload) throws Exception {
        Object argument = parameter.toClass() == envelope.getClass() ? envelope : payload;
        Observation.createNotStarted("synap.listener", observations)
                .lowCardinalityKeyValue("listener", name)
                .observeChecked(() -> {
                    try {
                        invocable.invoke(bean, argument);
                    } catch (InvocationTargetException e) {
                        ReflectionUtils.rethrowException(e.getTargetException());
                    }
                });
    }
}
