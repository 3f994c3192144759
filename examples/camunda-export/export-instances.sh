#!/usr/bin/env bash
# Prints a line for `sutra import-instances` for each root instance of Camunda 7, with the instances that it has called.
# It needs curl and jq 1.7, which keeps the digits of long numbers. CAMUNDA_URL names the old engine.
old=${CAMUNDA_URL:-http://localhost:8080/engine-rest}
set -euo pipefail; shopt -s inherit_errexit
get() { curl -fsS "$old/$1"; }

position() {
  local tree variables timers calls
  tree=$(get "process-instance/$1/activity-instances")
  variables=$(get "process-instance/$1/variables?deserializeValues=false")
  timers=$(get "job?processInstanceId=$1&timers=true" | jq -r '.[] | "\(.jobDefinitionId) \(.dueDate)"' |
    while read -r id due; do get "job-definition/$id" | jq --arg due "$due" '{(.activityId): $due}'; done | jq -s add)
  calls=$(get "history/activity-instance?processInstanceId=$1&activityType=callActivity&unfinished=true" |
    jq -r '.[] | "\(.activityId) \(.calledProcessInstanceId)"' |
    while read -r call id; do position "$id" | jq --arg call "$call" '{($call): .}'; done | jq -s add)
  printf '%s\n' "$(get "process-instance/$1")" "$tree" "$variables" "$timers" "$calls" | jq -cs '
    def leaves: (.childActivityInstances + .childTransitionInstances)[]
      | if (.childActivityInstances + .childTransitionInstances | length) > 0 then leaves else .activityId end;
    {businessKey: .[0].businessKey, elements: [.[1] | leaves], typedVariables: .[2], timers: .[3], calls: .[4]}'
}

get 'process-instance?rootProcessInstances=true' | jq -r '.[] | "\(.id) \(.definitionId)"' | while read -r id definition; do
  key=$(get "process-definition/$definition" | jq -r .key)
  position "$id" | jq -c --arg id "$id" --arg key "$key" '{processId: $key, importId: $id} + .'
done
