package dev.coracle.spring;

import jakarta.servlet.http.HttpServletRequest;
import java.util.concurrent.Callable;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.web.context.request.NativeWebRequest;
import org.springframework.web.context.request.async.AsyncRequestTimeoutException;
import org.springframework.web.context.request.async.CallableProcessingInterceptor;
import org.springframework.web.context.request.async.DeferredResult;
import org.springframework.web.context.request.async.DeferredResultProcessingInterceptor;
import org.springframework.web.servlet.config.annotation.AsyncSupportConfigurer;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/**
 * Replaces status 503 with 504 if a request that is not idempotent outlasts Spring MVC's asynchronous timeout. The
 * exception carries the status, so that it also applies if a {@code ResponseEntityExceptionHandler} builds the response.
 */
final class AsyncTimeoutStatusConfigurer implements WebMvcConfigurer {
    private static final class UnsafeToRetryException extends AsyncRequestTimeoutException {
        private static final long serialVersionUID = 1L;

        @Override
        public HttpStatusCode getStatusCode() {
            return HttpStatus.GATEWAY_TIMEOUT;
        }
    }

    static final class Interceptor implements DeferredResultProcessingInterceptor, CallableProcessingInterceptor {
        @Override
        public <T> boolean handleTimeout(NativeWebRequest request, DeferredResult<T> result) {
            if (isIdempotent(request)) {
                return true;
            }
            result.setErrorResult(new UnsafeToRetryException());
            return false;
        }

        @Override
        public <T> Object handleTimeout(NativeWebRequest request, Callable<T> task) {
            return isIdempotent(request) ? RESULT_NONE : new UnsafeToRetryException();
        }

        private static boolean isIdempotent(NativeWebRequest request) {
            return request.getNativeRequest() instanceof HttpServletRequest servlet
                    && RequestIdempotency.isIdempotent(HttpMethod.valueOf(servlet.getMethod()));
        }
    }

    @Override
    public void configureAsyncSupport(AsyncSupportConfigurer configurer) {
        Interceptor interceptor = new Interceptor();
        configurer.registerDeferredResultInterceptors(interceptor).registerCallableInterceptors(interceptor);
    }
}
