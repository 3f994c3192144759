#!/usr/bin/env bash
# Installs the programs of other projects that the tests run against, each into .cache/counterparts/NAME.
# A folder is complete once it has the file `installed`. docs/reference/tested.md names the versions that are pinned here.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."

# The function install_NAME fills the current folder, which is empty. It runs again when its text changes.

install_kafka() {
  jars org.apache.kafka:kafka_2.13:4.4.0 org.slf4j:slf4j-simple:1.7.36
}

# Keycloak's SSSD provider would look for the machine's D-Bus, so it is switched off, and the bus has an address in this folder.
install_keycloak() {
  maven copy -Dartifact=org.keycloak:keycloak-quarkus-dist:26.7.3:tar.gz -DoutputDirectory="$PWD"
  tar --extract --strip-components 1 --file keycloak-*.tar.gz
  rm keycloak-*.tar.gz
  printf '%s\n' db=dev-mem spi-storage--sssd--enabled=false >conf/keycloak.conf
  DBUS_SYSTEM_BUS_ADDRESS="unix:path=$PWD/no-bus" JAVA_OPTS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' bin/kc.sh build
}

# The client and its libraries are under the Apache licence. Camunda 8's engine is not open source, and must not be added.
install_camunda8-java() {
  jars io.camunda:camunda-client-java:8.9.0 org.slf4j:slf4j-simple:2.0.17
}

install_camunda8-python-9() {
  wheels camunda-orchestration-sdk==9.0.1
}

install_camunda8-python-10() {
  wheels camunda-orchestration-sdk==10.0.1
}

install_camunda7-java() {
  jars org.camunda.bpm:camunda-external-task-client:7.24.0 jakarta.xml.bind:jakarta.xml.bind-api:4.0.2 org.slf4j:slf4j-simple:1.7.36
}

install_camunda7-python() {
  # The client imports pydantic without declaring it.
  wheels camunda-external-task-client-python3==4.5.0 pydantic==2.14.4
}

install_java-worker() {
  cp ../../../examples/workers/java/pom.xml .
  maven copy-dependencies -DoutputDirectory=lib
}

# Each generator comes with the libraries that its default output imports.
install_oapi-codegen() {
  GOBIN="$PWD" go install github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.9.0
  go mod init client
  go get github.com/oapi-codegen/runtime@v1.10.1 github.com/getkin/kin-openapi/openapi3@v0.154.0 \
    github.com/labstack/echo/v4@v4.16.6 go.yaml.in/yaml/v3@v3.0.5
}

install_openapi-generator() {
  maven copy -Dartifact=org.openapitools:openapi-generator-cli:7.27.0 -Dmdep.stripVersion -DoutputDirectory="$PWD"
  jars com.squareup.okhttp3:{okhttp,logging-interceptor}:4.12.0 com.google.code.gson:gson:2.10.1 io.gsonfire:gson-fire:1.9.0 \
    com.google.code.findbugs:jsr305:3.0.2 jakarta.annotation:jakarta.annotation-api:1.3.5 org.openapitools:jackson-databind-nullable:0.2.13
}

install_openapi-typescript() {
  npm install --prefix . --silent --no-audit --no-fund openapi-typescript@7.13.0 openapi-fetch@0.17.0 typescript@5.9.3 @types/node@20
}

# maven GOAL ARGUMENT...: runs a goal of Maven's dependency plugin.
maven() {
  MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1 -XX:+UseSerialGC" \
    mvn --batch-mode --quiet "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:$1" "${@:2}"
}

# jars GROUP:ARTIFACT:VERSION...: copies the libraries, and all that they need, into lib/.
jars() {
  local library group artifact version
  {
    echo '<project><modelVersion>4.0.0</modelVersion>'
    echo '<groupId>test</groupId><artifactId>counterpart</artifactId><version>1</version><dependencies>'
    for library in "$@"; do
      IFS=: read -r group artifact version <<<"$library"
      echo "<dependency><groupId>$group</groupId><artifactId>$artifact</artifactId><version>$version</version></dependency>"
    done
    echo '</dependencies></project>'
  } >pom.xml
  maven copy-dependencies -DincludeScope=runtime -DoutputDirectory=lib
}

# wheels NAME==VERSION...: installs the Python packages into lib/, for PYTHONPATH.
wheels() {
  python3 -m pip install --quiet --disable-pip-version-check --no-warn-conflicts --root-user-action ignore --target lib "$@"
}

usage() {
  echo "Usage: test/system/counterparts/install.sh NAME...  The names are: $(compgen -A function install_ | cut -d _ -f 2- | xargs)" >&2
  exit 2
}

[ $# -gt 0 ] || usage
for name in "$@"; do
  recipe="$(declare -f "install_$name")" || usage
  folder=".cache/counterparts/$name"
  [ "$(cat "$folder/installed" 2>/dev/null)" != "$recipe" ] || continue
  rm -rf "$folder"
  mkdir -p "$folder"
  (
    cd "$folder"
    "install_$name"
  )
  echo "$recipe" >"$folder/installed"
done
