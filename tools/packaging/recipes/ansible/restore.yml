# Restores a backup into all hosts concurrently, and then starts the cluster with playbook.yml.
#   ansible-playbook -i inventory.ini restore.yml -e belfry_package=$PWD/belfry.deb
# Stop the old nodes and empty /var/lib/belfry first: this playbook erases no directory in which a node has run.
# Another point than the newest: -e '{"belfry_restore_options": ["--at", "2026-11-21T14:02:00Z"]}'
- name: Restore each node's share
  hosts: belfry
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    data: /var/lib/belfry
    plan: /var/lib/belfry/restore.plan
    restore: >-
      belfry restore {{ belfry_restore_from | default(belfry_backup_dir) | quote }} --key-file /etc/belfry/backup.key
      {% if belfry_s3_credentials is defined %}--s3-credentials-file /etc/belfry/s3-credentials{% endif %}
      {% for name in ['s3-endpoint', 's3-region', 's3-addressing'] if name in belfry_settings | default({}) %}
      --{{ name }} {{ belfry_settings[name] | quote }}
      {% endfor %}
    nodes: >-
      {% for host in groups.belfry %}{{ host }}:9080/{{ hostvars[host].belfry_zone | default(host) }},{% endfor %}
  tasks:
    - name: Check the arguments
      ansible.builtin.assert:
        that:
          - belfry_package is defined and belfry_backup_key is defined
          - belfry_backup_dir is defined or belfry_restore_from is defined
          - ansible_play_hosts_all | length == groups.belfry | length
        fail_msg: Set belfry_package, belfry_backup_key, and belfry_backup_dir or belfry_restore_from. Use no --limit.
        quiet: true

    # A directory that has the plan, and in which no node has run, is left from a failed run of this playbook.
    - name: Check that the host has no node's data
      ansible.builtin.shell: |
        if systemctl is-active --quiet belfry || [ -e {{ data }}/run ] ||
            { [ -e {{ data }}/identity ] && [ ! -e {{ plan }} ]; }; then
            echo "Stop belfry on all hosts, and move the contents of {{ data }} away." >&2
            exit 1
        fi
        if [ -e {{ plan }} ] && ! flock --nonblock {{ plan }} true; then
            echo "An earlier belfry restore is still running: stop it first." >&2
            exit 1
        fi
      changed_when: false

    - name: Install the package and the backups' keys
      ansible.builtin.import_tasks: package.yml

    - name: Create the data directory
      ansible.builtin.file:
        path: "{{ data }}"
        state: directory
        owner: belfry
        group: belfry
        mode: "0700"

    # No node starts in a directory with the file "restoring", and a restore overwrites it.
    - name: Discard the share of a failed run
      ansible.builtin.shell:
        cmd: touch {{ data }}/restoring && rm -f {{ data }}/identity {{ plan }}
        removes: "{{ plan }}"

    - name: Write the plan
      ansible.builtin.command: >-
        {{ restore }} --nodes {{ nodes | quote }} --write-plan {{ plan }}
        {{ belfry_restore_options | default([]) | map('quote') | join(' ') }}
      register: planned
      run_once: true

    - name: Copy the plan
      ansible.builtin.copy:
        content: "{{ planned.stdout }}\n"
        dest: "{{ plan }}"
        mode: "0600"

    - name: Show the plan and its warnings
      ansible.builtin.debug:
        msg: "{{ planned.stdout_lines + planned.stderr_lines | select('match', 'belfry:') | list }}"
      run_once: true

    # In the background, so that neither Ansible's forks nor an SSH timeout limit it.
    - name: Start the restore
      ansible.builtin.command: >-
        flock {{ plan }} {{ restore }} --plan {{ plan }} --node {{ inventory_hostname }}:9080 --data {{ data }}
        {{ '--accept-loss' if '--accept-loss' in belfry_restore_options | default([]) else '' }}
      async: 172800
      poll: 0
      register: started

    - name: Wait for the restore
      ansible.builtin.async_status:
        jid: "{{ started.ansible_job_id }}"
      register: restored
      until: restored.finished
      retries: 34560
      delay: 5

    - name: Read the host's cluster secrets, and the backup's
      ansible.builtin.command: grep -shxE '[[:space:]]*[[:xdigit:]]{64}[[:space:]]*' {{ item }}
      loop: [/etc/belfry/cluster.key, "{{ data }}/secret"]
      register: secrets
      changed_when: false
      failed_when: false
      no_log: true

    # A secret that the hosts have stays the first, so that a rotation is not undone.
    - name: Store the same cluster secrets on all hosts
      ansible.builtin.copy:
        content: "{{ lines | join('\n') }}\n"
        dest: /etc/belfry/cluster.key
        owner: root
        group: belfry
        mode: "0640"
      vars:
        lines: >-
          {{ (groups.belfry | map('extract', hostvars, ['secrets', 'results', 0, 'stdout_lines']) | flatten
              + secrets.results[1].stdout_lines) | map('trim') | unique | list }}
      when: lines | length > 0
      no_log: true

    - name: Delete the used plan
      ansible.builtin.file:
        path: "{{ plan }}"
        state: absent

- name: Start the cluster
  ansible.builtin.import_playbook: playbook.yml
