package io.synap.spring;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.synap.client.job.Job;
import io.synap.client.queue.Delivery;
import io.synap.client.room.GroupDelivery;
import io.synap.client.room.RoomEvent;
import io.synap.client.work.PostponeException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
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
    private final boolean isAsync;
    /** {@link ResolvableType#NONE} if the method has no parameter. */
    private final ResolvableType parameter;

    private final ResolvableType result;
    private final ObservationRegistry observations;

    ListenerMethod(String name, Object bean, Class<?> beanType, Method method, ObservationRegistry observations) {
        this.name = name;
        this.bean = bean;
        this.invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
        this.isAsync = AnnotatedElementUtils.hasAnnotation(method, Async.class)
                || AnnotatedElementUtils.hasAnnotation(beanType, Async.class);
        this.parameter = method.getParameterCount() == 0
                ? ResolvableType.NONE
                : ResolvableType.forMethodParameter(method, 0, beanType);
        this.result = ResolvableType.forMethodReturnType(method, beanType);
        this.observations = observations;
        ReflectionUtils.makeAccessible(invocable);
    }

    /** Validates the method of a queue or group listener, and returns the type of its payload. */
    Type messageType(Class<?> envelope) {
        Assert.isTrue(invocable.getParameterCount() == 1, "it must have one parameter");
        Assert.isTrue(
                invocable.getReturnType() == void.class && !isAsync,
                "it must be void and not @Async, because returning acknowledges the message");
        return payloadType(envelope);
    }

    /** Returns the type of a job's payload; empty if the method has no parameter. */
    Optional<Type> jobPayloadType() {
        Assert.isTrue(invocable.getParameterCount() <= 1, "it must have at most one parameter");
        return invocable.getParameterCount() == 0 ? Optional.empty() : Optional.of(payloadType(Job.class));
    }

    /** Returns the type of a job's result; empty if the method is void. */
    Optional<Type> jobResultType() {
        Class<?> type = result.toClass();
        boolean isPending = Future.class.isAssignableFrom(type)
                || CompletionStage.class.isAssignableFrom(type)
                || type.getName().startsWith("reactor.");
        Assert.isTrue(
                !isAsync && !isPending,
                "it must return the result itself and not be @Async, because returning completes the job");
        return type == void.class
                ? Optional.empty()
                : Optional.of(resolveVariables(result, 0).getType());
    }

    /** Returns the type of the parameter, or its type argument if the parameter is the envelope. */
    private Type payloadType(Class<?> envelope) {
        ResolvableType payload = parameter.toClass() == envelope ? parameter.getGeneric(0) : parameter;
        Assert.isTrue(
                !List.of(Delivery.class, GroupDelivery.class, RoomEvent.class, Job.class)
                        .contains(payload.toClass()),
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

    /** Calls the method, and returns its result. */
    @Nullable
    Object invoke(Object envelope, Object payload) throws Exception {
        Object[] arguments = invocable.getParameterCount() == 0
                ? new Object[0]
                : new Object[] {parameter.toClass() == envelope.getClass() ? envelope : payload};
        Observation observation = Observation.createNotStarted("synap.listener", observations)
                .lowCardinalityKeyValue("listener", name)
                .start();
        Observation.Scope scope = observation.openScope();
        try {
            return invocable.invoke(bean, arguments);
        } catch (InvocationTargetException e) {
            if (!(e.getTargetException() instanceof PostponeException)) {
                observation.error(e.getTargetException());
            }
            ReflectionUtils.rethrowException(e.getTargetException());
            throw e;
        } finally {
            scope.close();
            observation.stop();
        }
    }
}
