package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.core.io.ClassPathResource;

/**
 * Builds a context as {@code @WebMvcTest} does: auto-configuration is disabled, except for the classes in the imports
 * file of {@code AutoConfigureWebMvc}. Spring Boot 3 and 4 have that annotation in different packages.
 */
@Tag("slow")
class WebMvcSliceTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "org.springframework.boot.test.autoconfigure.web.servlet",
                "org.springframework.boot.webmvc.test.autoconfigure"
            })
    void theSliceHasTheExceptionAdviceWithoutACluster(String annotationPackage) throws Exception {
        String imports = new ClassPathResource("META-INF/spring/" + annotationPackage + ".AutoConfigureWebMvc.imports")
                .getContentAsString(StandardCharsets.UTF_8);
        List<Class<?>> configurations = new ArrayList<>();
        for (String name : imports.lines().filter(line -> !line.startsWith("#")).toList()) {
            configurations.add(Class.forName(name));
        }

        new WebApplicationContextRunner()
                .withPropertyValues("spring.boot.enableautoconfiguration=false")
                .withConfiguration(AutoConfigurations.of(configurations.toArray(Class<?>[]::new)))
                .run(context -> assertThat(context).hasSingleBean(EntityExceptionAdvice.class));
    }
}
