# Pauses and resumes PostgreSQL, and kills nats-server.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: server-containers, summary: Faults of servers in containers. }
spec:
  question: Do faults reach a server in a container?
  systems: [conventional]
  toleratedExits: [gateway, relay]
  steps:
    - name: write
      load: { rate: 10/s, duration: 3s, deadline: 60s }
    - name: pause
      fault: { pause: postgres }
    - name: paused
      request: { path: /api/todo, deadline: 1s }
    - name: resume
      fault: { resume: postgres }
    - name: resumed
      request: { path: /api/todo, deadline: 60s }
    - name: kill
      fault: { kill: nats-server }
  claims:
    - id: a-pause-has-an-effect
      statement: PostgreSQL responds only after it is resumed.
      needs: [paused.attempts == 1]
      confirmed: paused.answered == 0 && resumed.status == 200
      refuted: paused.answered > 0 || resumed.status != 200
      expect: { conventional: confirmed }
