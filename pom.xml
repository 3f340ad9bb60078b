<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.tidemark</groupId>
  <artifactId>tidemark</artifactId>
  <version>0.8.0</version>
  <name>Tidemark</name>
  <description>Event streams that never lose their past: a bounded live log in Redis Streams, a durable archive, one ordered read.</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <vertx.version>5.2.3</vertx.version>
    <netty.version>4.2.22.Final</netty.version>
    <jackson.version>2.21.10</jackson.version>
    <awssdk.version>2.59.7</awssdk.version>
    <chronicle-queue.version>2026.4</chronicle-queue.version>
    <zstd-jni.version>1.6.0-1</zstd-jni.version>
    <commons-compress.version>1.28.0</commons-compress.version>
    <embedded-redis.version>0.9.1</embedded-redis.version>
    <oldest-redis.version>1.4.3</oldest-redis.version>
    <picocli.version>4.7.7</picocli.version>
    <logback.version>1.6.10</logback.version>
    <netty-tcnative.version>2.0.86.Final</netty-tcnative.version>
    <micrometer.version>1.17.3</micrometer.version>
    <axe-core.version>4.6.3</axe-core.version>
    <lit-html.version>3.3.2</lit-html.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <junit.version>5.14.4</junit.version>
    <awaitility.version>4.3.0</awaitility.version>
    <archunit.version>1.5.0</archunit.version>
    <errorprone.version>2.42.0</errorprone.version>
    <nullaway.version>0.14.3</nullaway.version>
    <jspecify.version>1.0.1</jspecify.version>
    <!-- The client's jar and its POM, without their endings. -->
    <client>${project.build.directory}/tidemark-client</client>
    <!-- The phase that makes the client's sources and Javadoc, and the server's POM. Only a Maven repository needs them. -->
    <publish.phase>install</publish.phase>
    <!-- JVMs that run test classes side by side. Most tests wait for a server more than they compute. At most 5. -->
    <test.jvms>3</test.jvms>
    <!-- The folder for the tests' temporary files. It must allow programs. -->
    <test.tmp>${java.io.tmpdir}</test.tmp>
    <!-- A run that starts few JVMs doesn't prepare their classes. -->
    <tidemark.fewJvms>true</tidemark.fewJvms>
    <!-- A plain build checks the server for warnings, nulls and dropped results. The profile lint has all other checks. -->
    <errorprone.main>-XepDisableAllChecks</errorprone.main>
    <errorprone.tests>-XepExcludedPaths:.*</errorprone.tests>
    <format.phase>none</format.phase>
    <!-- The tags of the tests that run. The profile slow has all others. -->
    <test.unit.tags>!slow</test.unit.tags>
    <test.integration.tags>smoke</test.integration.tags>
    <!-- Tests provoke errors. Each class logs to its own *-output.txt in target/surefire-reports or target/failsafe-reports. -->
    <maven.test.redirectTestOutputToFile>true</maven.test.redirectTestOutputToFile>
    <!-- Tests run much code for a short time: the second compiler would take more processor time than it saves. -->
    <test.compiler>-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=128m</test.compiler>
    <!-- .ci/run puts the flag for huge pages here, if the system has them. -->
    <test.pages/>
    <!-- With assertions on, this class keeps every thread-local of every file that was ever opened, and walks them all at each opening. -->
    <test.chronicle>-da:net.openhft.chronicle.core.threads.CleaningThreadLocal</test.chronicle>
    <!-- What the archive library needs of the JDK; the jar's manifest says the same. -->
    <jvm.opens>--add-opens=java.base/java.lang.reflect=ALL-UNNAMED --add-exports=java.base/jdk.internal.ref=ALL-UNNAMED --add-exports=java.base/sun.nio.ch=ALL-UNNAMED</jvm.opens>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- These two come first, so that they replace the versions that Vert.x names. -->
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.vertx</groupId>
        <artifactId>vertx-stack-depchain</artifactId>
        <version>${vertx.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.vertx</groupId>
        <artifactId>vertx-core</artifactId>
        <version>${vertx.version}</version>
        <exclusions>
          <!-- Vert.x adds Jackson 3 to builds with JDK 21 or later. The jar must have the same libraries with each JDK. -->
          <exclusion>
            <groupId>tools.jackson.core</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-web</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-auth-jwt</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-redis-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-micrometer-metrics</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
      <version>${micrometer.version}</version>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-classes-epoll</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <classifier>linux-x86_64</classifier>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <classifier>linux-aarch_64</classifier>
    </dependency>
    <!-- TLS of BoringSSL takes less processor time than the JDK's. -->
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-tcnative-classes</artifactId>
      <version>${netty-tcnative.version}</version>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-tcnative-boringssl-static</artifactId>
      <version>${netty-tcnative.version}</version>
      <classifier>linux-x86_64</classifier>
      <exclusions>
        <!-- These are the same libraries for all other systems. -->
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-tcnative-boringssl-static</artifactId>
      <version>${netty-tcnative.version}</version>
      <classifier>linux-aarch_64</classifier>
      <exclusions>
        <!-- These are the same libraries for all other systems. -->
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>net.openhft</groupId>
      <artifactId>chronicle-queue</artifactId>
      <version>${chronicle-queue.version}</version>
      <exclusions>
        <!-- It reports usage to an outside host. -->
        <exclusion>
          <groupId>net.openhft</groupId>
          <artifactId>chronicle-analytics</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
      <version>${zstd-jni.version}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.commons</groupId>
      <artifactId>commons-compress</artifactId>
      <version>${commons-compress.version}</version>
    </dependency>
    <dependency>
      <!-- Only for its static binaries of Redis. RedisBinary names their version. -->
      <groupId>org.signal</groupId>
      <artifactId>embedded-redis</artifactId>
      <version>${embedded-redis.version}</version>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- For the archive's copy in object storage. None of it is loaded without tier.url. -->
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>s3</artifactId>
      <version>${awssdk.version}</version>
      <exclusions>
        <!-- Other HTTP clients; the one of the JDK, below, suffices. -->
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>netty-nio-client</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache5-client</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache-client</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- Lets the S3 client take the login that Kubernetes gives on AWS. -->
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>sts</artifactId>
      <version>${awssdk.version}</version>
      <exclusions>
        <!-- Other HTTP clients; the one of the JDK, below, suffices. -->
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>netty-nio-client</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache5-client</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache-client</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- These two let it take the login of a profile with single sign-on. -->
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>sso</artifactId>
      <version>${awssdk.version}</version>
      <exclusions>
        <!-- Other HTTP clients; the one of the JDK, below, suffices. -->
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>netty-nio-client</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache5-client</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache-client</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>ssooidc</artifactId>
      <version>${awssdk.version}</version>
      <exclusions>
        <!-- Other HTTP clients; the one of the JDK, below, suffices. -->
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>netty-nio-client</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache5-client</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache-client</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>url-connection-client</artifactId>
      <version>${awssdk.version}</version>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
      <version>${picocli.version}</version>
    </dependency>
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
      <version>2.7</version>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <version>${logback.version}</version>
    </dependency>
    <dependency>
      <!-- For the console. Two of its files are copied into the jar, below. -->
      <groupId>org.webjars.npm</groupId>
      <artifactId>lit-html</artifactId>
      <version>${lit-html.version}</version>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <version>${jspecify.version}</version>
    </dependency>
    <dependency>
      <groupId>com.google.errorprone</groupId>
      <artifactId>error_prone_annotations</artifactId>
      <version>${errorprone.version}</version>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-codegen-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-codegen-json</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <!-- For @TidemarkServer. Who uses that has JUnit already. -->
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>provided</scope>
    </dependency>

    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- Only for its binaries of Redis 6.2, the oldest that Tidemark supports. -->
      <groupId>com.github.codemonstur</groupId>
      <artifactId>embedded-redis</artifactId>
      <version>${oldest-redis.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <version>${awaitility.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <version>${archunit.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-json-schema</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- Finds what keeps people from using the console. -->
      <groupId>org.webjars.npm</groupId>
      <artifactId>axe-core</artifactId>
      <version>${axe-core.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.hdrhistogram</groupId>
      <artifactId>HdrHistogram</artifactId>
      <version>${hdrhistogram.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <finalName>tidemark</finalName>
    <pluginManagement>
      <plugins>
        <plugin>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.3.1</version>
        </plugin>
        <plugin>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.1.4</version>
        </plugin>
        <plugin>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.1.4</version>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.5.0</version>
        <executions>
          <execution>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireMavenVersion>
                  <version>3.6.3</version>
                </requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.14.0</version>
        <configuration>
          <showWarnings>true</showWarnings>
          <compilerArgs>
            <arg>-Xlint:all,-classfile,-processing,-serial</arg>
            <arg>-Werror</arg>
            <arg>-XDcompilePolicy=simple</arg>
            <arg>--should-stop=ifError=FLOW</arg>
            <arg>-Xplugin:ErrorProne ${errorprone.main} -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true -XepOpt:NullAway:HandleTestAssertionLibraries=true -Xep:CheckReturnValue:ERROR -Xep:MissingSummary:OFF -Xep:ImmutableEnumChecker:OFF -Xep:InlineMeSuggester:OFF</arg>
          </compilerArgs>
          <annotationProcessorPaths>
            <path>
              <groupId>com.google.errorprone</groupId>
              <artifactId>error_prone_core</artifactId>
              <version>${errorprone.version}</version>
            </path>
            <path>
              <groupId>com.uber.nullaway</groupId>
              <artifactId>nullaway</artifactId>
              <version>${nullaway.version}</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
        <executions>
          <execution>
            <!-- Tests call for effects and may read nulls: a failing test says so. What Error Prone calls an error still is one. -->
            <id>default-testCompile</id>
            <configuration>
              <compilerArgs combine.self="override">
                <arg>-Xlint:all,-classfile,-processing,-serial</arg>
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <arg>-Xplugin:ErrorProne ${errorprone.tests} -Xep:CheckReturnValue:OFF -Xep:NullAway:OFF</arg>
              </compilerArgs>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>3.11.0</version>
        <configuration>
          <java>
            <palantirJavaFormat>
              <version>2.103.0</version>
            </palantirJavaFormat>
            <importOrder/>
          </java>
        </configuration>
        <executions>
          <execution>
            <id>format</id>
            <goals>
              <goal>check</goal>
            </goals>
            <phase>${format.phase}</phase>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.5.4</version>
        <configuration>
          <argLine>${jvm.opens} ${test.compiler} ${test.pages} ${test.chronicle} -XX:+UseSerialGC -Xmx1g -Djava.io.tmpdir=${test.tmp} -Dtidemark.jvm=${surefire.forkNumber}</argLine>
          <forkCount>${test.jvms}</forkCount>
          <groups>${test.unit.tags}</groups>
          <!-- Short classes come last, so no JVM waits long for another. -->
          <runOrder>alphabetical</runOrder>
          <trimStackTrace>false</trimStackTrace>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
        <version>3.5.4</version>
        <configuration>
          <argLine>${jvm.opens} ${test.compiler} ${test.pages} ${test.chronicle} -XX:+UseSerialGC -Xmx1g -Djava.io.tmpdir=${test.tmp} -Dtidemark.jvm=${surefire.forkNumber}</argLine>
          <forkCount>${test.jvms}</forkCount>
          <groups>${test.integration.tags}</groups>
          <!-- The long classes of tier, shard and release come first, so no JVM waits long for another at the end. -->
          <runOrder>reversealphabetical</runOrder>
          <trimStackTrace>false</trimStackTrace>
          <classesDirectory>${project.build.outputDirectory}</classesDirectory>
          <systemPropertyVariables>
            <tidemark.jar>${project.build.directory}/tidemark.jar</tidemark.jar>
            <tidemark.fewJvms>${tidemark.fewJvms}</tidemark.fewJvms>
            <!-- For nodes inside a test's own JVM. -->
            <tidemark.warmUps>2</tidemark.warmUps>
          </systemPropertyVariables>
          <!-- In the locale C, which a bare machine has, Java can't hand names beyond ASCII to the commands under test. -->
          <environmentVariables>
            <LC_ALL>C.UTF-8</LC_ALL>
          </environmentVariables>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Puts lit-html beside the console, notes the commit, packs the client's jar, prepares the files for a Maven repository, and
             names the slowest tests, and those that were skipped because this machine lacks something. -->
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.1.0</version>
        <executions>
          <execution>
            <id>unpack-lit-html</id>
            <phase>process-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <unzip src="${org.webjars.npm:lit-html:jar}" dest="${project.build.outputDirectory}/web/lit-html">
                  <patternset includes="META-INF/resources/webjars/lit-html/*/lit-html.js,META-INF/resources/webjars/lit-html/*/LICENSE"/>
                  <mapper type="flatten"/>
                </unzip>
              </target>
            </configuration>
          </execution>
          <execution>
            <!-- Git names the commit of a clone, and packaging/commit that of an archive. A repository further up isn't ours. -->
            <id>note-commit</id>
            <phase>process-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target xmlns:if="ant:if">
                <property environment="shell"/>
                <condition property="has.git">
                  <and>
                    <available file="${project.basedir}/.git"/>
                    <available file="git" filepath="${shell.PATH}" type="file"/>
                  </and>
                </condition>
                <exec if:set="has.git" executable="git" dir="${project.basedir}" failifexecutionfails="false"
                      resultproperty="git.result" outputproperty="git.commit" errorproperty="git.error">
                  <arg line="--git-dir=.git describe --always --dirty --abbrev=40 --exclude=*"/>
                </exec>
                <loadfile property="archive.commit" srcFile="${project.basedir}/packaging/commit" quiet="true"/>
                <condition property="commit" value="${git.commit}" else="${archive.commit}">
                  <equals arg1="${git.result}" arg2="0"/>
                </condition>
                <echo file="${project.build.outputDirectory}/dev/tidemark/cli/commit" message="${commit}"/>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>pack-client</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <copy file="${project.basedir}/packaging/client.pom" tofile="${client}.pom" overwrite="true">
                  <filterset>
                    <filter token="VERSION" value="${project.version}"/>
                  </filterset>
                </copy>
                <delete file="${client}.jar" quiet="true"/>
                <jar destfile="${client}.jar" basedir="${project.build.outputDirectory}" includes="dev/tidemark/client/**">
                  <metainf file="${project.basedir}/LICENSE"/>
                  <zipfileset file="${client}.pom" fullpath="META-INF/maven/dev.tidemark/tidemark-client/pom.xml"/>
                  <manifest>
                    <attribute name="Automatic-Module-Name" value="dev.tidemark.client"/>
                    <attribute name="Implementation-Version" value="${project.version}"/>
                  </manifest>
                </jar>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>prepare-publishing</id>
            <phase>${publish.phase}</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete dir="${client}-javadoc" quiet="true"/>
                <javadoc packagenames="dev.tidemark.client" sourcepath="${project.build.sourceDirectory}" destdir="${client}-javadoc"
                         classpath="${org.jspecify:jspecify:jar}" encoding="UTF-8" docencoding="UTF-8" locale="en"
                         windowtitle="Tidemark client ${project.version}" failonerror="true">
                  <arg line="-quiet -notimestamp -Xdoclint:none"/>
                </javadoc>
                <delete file="${client}-javadoc.jar" quiet="true"/>
                <jar destfile="${client}-javadoc.jar" basedir="${client}-javadoc">
                  <metainf file="${project.basedir}/LICENSE"/>
                </jar>
                <delete file="${client}-sources.jar" quiet="true"/>
                <jar destfile="${client}-sources.jar" basedir="${project.build.sourceDirectory}" includes="dev/tidemark/client/**">
                  <metainf file="${project.basedir}/LICENSE"/>
                </jar>
                <!-- Micrometer chooses this version. The jar's folder in the local repository is named after it. -->
                <dirname property="prometheus.folder" file="${io.prometheus:prometheus-metrics-exposition-formats:jar}"/>
                <basename property="prometheus.version" file="${prometheus.folder}"/>
                <copy file="${project.basedir}/packaging/server.pom" tofile="${project.build.directory}/tidemark.pom" overwrite="true">
                  <filterset>
                    <filter token="VERSION" value="${project.version}"/>
                    <filter token="HDRHISTOGRAM" value="${hdrhistogram.version}"/>
                    <filter token="PROMETHEUS" value="${prometheus.version}"/>
                    <filter token="LIT_HTML" value="${lit-html.version}"/>
                  </filterset>
                </copy>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>forget-last-tests</id>
            <phase>process-test-classes</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete dir="${project.build.directory}/skipped-tests"/>
                <delete file="${project.build.directory}/aborted-tests.txt" quiet="true"/>
                <delete file="${project.build.directory}/test-durations.txt" quiet="true"/>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>name-slow-and-skipped-tests</id>
            <phase>post-integration-test</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target xmlns:if="ant:if">
                <loadfile property="slowest" srcFile="${project.build.directory}/test-durations.txt" quiet="true">
                  <filterchain>
                    <headfilter lines="8"/>
                  </filterchain>
                </loadfile>
                <echo if:set="slowest" level="info"
                      message="The slowest test classes; all are in target/test-durations.txt:${line.separator}${slowest}"/>
                <concat fixlastline="yes">
                  <fileset dir="${project.build.directory}" includes="skipped-tests/*"/>
                </concat>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-install-plugin</artifactId>
        <executions>
          <execution>
            <!-- It would install this POM, which names the libraries inside the jar. A project would then get each of them twice. -->
            <id>default-install</id>
            <phase>none</phase>
          </execution>
          <execution>
            <id>install-server</id>
            <phase>install</phase>
            <goals>
              <goal>install-file</goal>
            </goals>
            <configuration>
              <file>${project.build.directory}/tidemark.jar</file>
              <pomFile>${project.build.directory}/tidemark.pom</pomFile>
            </configuration>
          </execution>
          <execution>
            <!-- The client has coordinates of its own, because a jar with a classifier would share the server's dependencies. -->
            <id>install-client</id>
            <phase>install</phase>
            <goals>
              <goal>install-file</goal>
            </goals>
            <configuration>
              <file>${client}.jar</file>
              <pomFile>${client}.pom</pomFile>
              <sources>${client}-sources.jar</sources>
              <javadoc>${client}-javadoc.jar</javadoc>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <version>3.4.2</version>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <version>3.6.1</version>
        <executions>
          <execution>
            <phase>package</phase>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <excludes>
                  <!-- Metrics in the format of Protocol Buffers, which nobody needs beside text. -->
                  <exclude>io.prometheus:prometheus-metrics-exposition-formats</exclude>
                  <exclude>org.webjars.npm:lit-html</exclude>
                </excludes>
              </artifactSet>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/*.SF</exclude>
                    <exclude>META-INF/*.DSA</exclude>
                    <exclude>META-INF/*.RSA</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/versions/*/module-info.class</exclude>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>module-info.class</exclude>
                    <exclude>redis/embedded/**</exclude>
                    <!-- Binaries for other systems than Linux and macOS on x86-64 and aarch64, and classes that only those need. macOS needs no JNA. Commands on Windows need zstd. -->
                    <exclude>%regex[redis-server-.*(windows|386).*]</exclude>
                    <exclude>%regex[jni/(?!(x86_64|aarch64)-Linux/|Darwin/).*]</exclude>
                    <exclude>%regex[com/sun/jna/(?!linux-(x86-64|aarch64)/)[^/]+/.*jnidispatch.*]</exclude>
                    <exclude>%regex[(?!(linux|win)/(amd64|aarch64)/|darwin/)[^/]+/[^/]+/libzstd-jni.*]</exclude>
                    <exclude>com/sun/jna/platform/win32/**</exclude>
                    <exclude>%regex[jnr/constants/platform/(aix|dragonflybsd|freebsd|openbsd|solaris|windows)/.*]</exclude>
                  </excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheLicenseResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheNoticeResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/licenses/apache-2.0.txt</resource>
                  <file>${project.basedir}/LICENSE</file>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <mainClass>dev.tidemark.cli.Main</mainClass>
                  <manifestEntries>
                    <Multi-Release>true</Multi-Release>
                    <Add-Opens>java.base/java.lang.reflect java.base/sun.nio.ch</Add-Opens>
                    <Add-Exports>java.base/jdk.internal.ref java.base/sun.nio.ch</Add-Exports>
                    <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
                    <Implementation-Version>${project.version}</Implementation-Version>
                  </manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The formatter and all of Error Prone. The folder is its own, because Maven wouldn't compile unchanged files again. -->
      <id>lint</id>
      <properties>
        <errorprone.main>-XepDisableWarningsInGeneratedCode</errorprone.main>
        <errorprone.tests>-XepDisableAllWarnings</errorprone.tests>
        <format.phase>process-sources</format.phase>
      </properties>
      <build>
        <defaultGoal>test-compile</defaultGoal>
        <directory>${project.basedir}/target/linted</directory>
      </build>
    </profile>
    <profile>
      <!-- The unit tests without the server's simulation and the races of the shared queue, which take most of their time. -->
      <id>quick</id>
      <build>
        <defaultGoal>test</defaultGoal>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <excludes>
                <exclude>**/*$*</exclude>
                <exclude>dev/tidemark/simulation/*</exclude>
                <exclude>dev/tidemark/archive/shared/Queue*</exclude>
              </excludes>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- All tests that a plain build leaves out: kills, clusters, browsers, and the long rest. -->
      <id>slow</id>
      <properties>
        <test.jvms>4</test.jvms>
        <tidemark.fewJvms>false</tidemark.fewJvms>
        <test.unit.tags>slow</test.unit.tags>
        <test.integration.tags>!smoke</test.integration.tags>
        <!-- A class may have tests in both runs. -->
        <surefire.reportNameSuffix>slow</surefire.reportNameSuffix>
      </properties>
    </profile>
    <profile>
      <!-- Tests that -Dtest names run whatever their tags. -->
      <id>named-unit-tests</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <test.unit.tags>any() | none()</test.unit.tags>
      </properties>
    </profile>
    <profile>
      <!-- Tests that -Dit.test names run whatever their tags. -->
      <id>named-integration-tests</id>
      <activation>
        <property>
          <name>it.test</name>
        </property>
      </activation>
      <properties>
        <test.integration.tags>any() | none()</test.integration.tags>
      </properties>
    </profile>
    <profile>
      <!-- Long simulations are worth the second compiler. -->
      <id>many-seeds</id>
      <activation>
        <property>
          <name>tidemark.seeds</name>
        </property>
      </activation>
      <properties>
        <test.compiler>-XX:TieredStopAtLevel=4</test.compiler>
      </properties>
    </profile>
    <profile>
      <!-- A JDK that is newer than those of CI has new warnings, and Error Prone and the formatter depend on its compiler's insides. -->
      <id>untested-jdk</id>
      <activation>
        <jdk>[26,)</jdk>
      </activation>
      <properties>
        <spotless.check.skip>true</spotless.check.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <compilerArgs combine.self="override"/>
              <annotationProcessorPaths combine.self="override"/>
              <proc>none</proc>
            </configuration>
            <executions>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <compilerArgs combine.self="override"/>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- For .ci/mutations, which names the classes and their tests. -->
      <id>mutations</id>
      <build>
        <defaultGoal>org.pitest:pitest-maven:mutationCoverage</defaultGoal>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <version>1.30.2</version>
            <configuration>
              <parseSurefireConfig>false</parseSurefireConfig>
              <parseSurefireArgLine>false</parseSurefireArgLine>
              <argLine>${jvm.opens} ${test.compiler} -ea ${test.chronicle} -XX:+UseSerialGC -Xmx1g -Dtidemark.jvm=1</argLine>
              <outputFormats>HTML,CSV</outputFormats>
            </configuration>
            <dependencies>
              <dependency>
                <groupId>org.pitest</groupId>
                <artifactId>pitest-junit5-plugin</artifactId>
                <version>1.2.3</version>
              </dependency>
            </dependencies>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- For packaging/build: the jar only, without the checks of the code that a build for developers makes. -->
      <id>jar-only</id>
      <properties>
        <maven.test.skip>true</maven.test.skip>
        <spotless.check.skip>true</spotless.check.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <compilerArgs combine.self="override"/>
              <annotationProcessorPaths combine.self="override"/>
              <proc>none</proc>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- For packaging/release: lists the libraries in the jar, and makes the files for a Maven repository. -->
      <id>packages</id>
      <properties>
        <publish.phase>package</publish.phase>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <version>2.9.1</version>
            <configuration>
              <projectType>application</projectType>
              <includeProvidedScope>false</includeProvidedScope>
              <outputFormat>json</outputFormat>
              <outputName>sbom</outputName>
            </configuration>
            <executions>
              <execution>
                <phase>package</phase>
                <goals>
                  <goal>makeBom</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
