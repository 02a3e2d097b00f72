package dev.coracle.spring;

import dev.coracle.Proposer;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ControllerAdvice;

/** Answers the web requests whose commands or queries fail. */
@AutoConfiguration(after = {RaftAutoConfiguration.class, RaftClientAutoConfiguration.class})
@ConditionalOnWebApplication
@ConditionalOnClass({ControllerAdvice.class, ProblemDetail.class})
@ConditionalOnBean(Proposer.class)
class RaftWebAutoConfiguration {
    @Bean
    RaftExceptionAdvice coracleExceptionAdvice() {
        return new RaftExceptionAdvice();
    }
}
