package io.raftoral.spring.boot;

import java.lang.reflect.Method;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;

/**
 * Rejects a {@code @Transactional} method that joins a transaction of {@link SpringTransactionScope} and needs a stricter isolation level.
 *
 * <p>Spring ignores the level of a joining method. Its {@code validateExistingTransaction} flag would apply to all transactions of the
 * application and also rejects read-only mismatches, so this check is added to each transactional proxy instead. It runs inside the
 * transaction advice, after Spring has decided whether the method joins.
 */
final class IsolationCheck implements BeanPostProcessor {
  @Override
  public Object postProcessAfterInitialization(Object bean, String beanName) {
    for (Object layer = bean; layer instanceof Advised proxy; layer = AopProxyUtils.getSingletonTarget(layer)) {
      addTo(proxy);
    }
    return bean;
  }

  private static void addTo(Advised proxy) {
    Advisor[] advisors = proxy.getAdvisors();
    for (int i = advisors.length - 1; i >= 0 && !proxy.isFrozen(); i--) {
      if (advisors[i].getAdvice() instanceof TransactionInterceptor interceptor) {
        TransactionAttributeSource attributes = interceptor.getTransactionAttributeSource();
        if (attributes != null) {
          proxy.addAdvisor(i + 1, new IsolatedMethods(attributes));
        }
      }
    }
  }

  /** Applies the check to methods that declare an isolation level. */
  @SuppressWarnings("serial") // Spring's advisors are serializable; proxies of singleton beans are not serialized
  private static final class IsolatedMethods extends StaticMethodMatcherPointcutAdvisor {
    private final TransactionAttributeSource attributes;

    IsolatedMethods(TransactionAttributeSource attributes) {
      this.attributes = attributes;
      setAdvice((MethodInterceptor) this::check);
    }

    @Override
    public boolean matches(Method method, Class<?> targetClass) {
      return isolation(method, targetClass) != TransactionDefinition.ISOLATION_DEFAULT;
    }

    private int isolation(Method method, @Nullable Class<?> targetClass) {
      TransactionAttribute attribute = attributes.getTransactionAttribute(method, targetClass);
      return attribute == null ? TransactionDefinition.ISOLATION_DEFAULT : attribute.getIsolationLevel();
    }

    private @Nullable Object check(MethodInvocation call) throws Throwable {
      Object target = call.getThis();
      Method method = call.getMethod();
      SpringTransactionScope.requireIsolation(
          isolation(method, target == null ? null : AopUtils.getTargetClass(target)),
          method.getDeclaringClass().getSimpleName() + "." + method.getName());
      return call.proceed();
    }
  }
}
